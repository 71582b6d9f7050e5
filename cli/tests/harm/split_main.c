/* The program around split_section.c. */
int run(int argc, char **argv);
int main(int argc, char **argv) { return run(argc, argv); }
