#pragma once
// The process's table of handles. Each stands for a positive number.

int handle_open(int value);
int handle_close(int handle);
int handle_value(int handle);
int handle_count(void);
int handle_take_errors(void);
