struct label *label_new(void); unsigned label_close(struct label *);
int main(void) { struct label *a = label_new(), *b = label_new(); return label_close(a) == label_close(b); }
