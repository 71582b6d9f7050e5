---
name: atomfix
description: Find, reproduce and fix concurrency bugs in C and C++ with atomfix. Use it for a race, a deadlock, a lost wake-up or a flaky threaded test, to review thread safety, or to verify a patch of such a bug.
---

