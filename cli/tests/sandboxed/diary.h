typedef struct diary diary;
diary *diary_new(void);
int diary_add(diary *self);
void diary_tidy(diary *self);
