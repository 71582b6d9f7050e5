// A thread copies an account under its mutex, and works on the private copy without one.
static struct ID { pthread_mutex_t mutex; long debit, credit; } ID = {PTHREAD_MUTEX_INITIALIZER};

API void ID_book(struct ID *account, long amount) {
    LOCK(account);
    account->debit += amount, account->credit += amount;
    UNLOCK(account);
}

API void ID_copy(struct ID *account, struct ID *copy) {
    LOCK(account);
    copy->debit = account->debit, copy->credit = account->credit;
    UNLOCK(account);
}

API long ID_balance(struct ID *copy) { return VARIANT(0) ? copy->debit -= copy->credit : copy->debit - copy->credit; }

static void ID_step(int role, long round) {
    if (role == 0 || VARIANT(1)) ID_book(&ID, round + 1);
    if (role == 0 && VARIANT(2)) return;
    struct ID local, *copy = VARIANT(3) ? &local : malloc(sizeof *copy);
    ID_copy(&ID, copy);
    if (ID_balance(copy) != 0) abort();
    if (!VARIANT(3)) free(copy);
}

static long ID_result(void) { return ID.debit; }
