// What a recording library finds in a process without a recorder: a pause that never ends, in which only the count of blocks calls a hook.
int __atomfix_record_window;
__thread short __atomfix_record_entries;
__thread long __atomfix_record_caller;

#define HOOK(name) \
  __attribute__((preserve_most)) void __atomfix_slow_##name(void) {}
HOOK(count) HOOK(enter) HOOK(leave) HOOK(call) HOOK(begin) HOOK(end) HOOK(range)

void __atomfix_notice(void) {}
