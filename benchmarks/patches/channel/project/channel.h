#pragma once
// A bounded queue of numbers that are not negative. Sending and receiving block until it is closed.
typedef struct channel channel;

channel *channel_new(void);
void channel_free(channel *c);
int channel_send(channel *c, int item);
int channel_receive(channel *c);
int channel_close(channel *c);
int channel_is_closed(channel *c);
int channel_length(channel *c);
int channel_swap_tag(channel *c, int tag);
