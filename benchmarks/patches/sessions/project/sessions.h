#pragma once
// The open sessions of a server, and the bytes that each has sent.
struct sessions;

struct sessions *sessions_create(void);
void sessions_destroy(struct sessions *all);
int sessions_begin(struct sessions *all);
int sessions_end(struct sessions *all, int id);
int sessions_account(struct sessions *all, int id, int bytes);
int sessions_bytes(struct sessions *all, int id);
