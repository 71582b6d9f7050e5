#pragma once
// A buffer with a reference count. The last blob_unref frees it.
typedef struct blob blob;

blob *blob_new(void);
void blob_ref(blob *b);
int blob_unref(blob *b);
int blob_is_shared(blob *b);
int blob_append(blob *b, unsigned char byte);
int blob_checksum(blob *b);
