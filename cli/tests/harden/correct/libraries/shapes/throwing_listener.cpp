// Each account belongs to one thread, which has its own row of a static table. A listener may wait for another thread, and may throw.
struct ID_listener { virtual void hear(long amount) = 0; };

class ID_account {
    int row;
    long balance = 0;
public:
    explicit ID_account(int row) : row(row) {}
    long pay(long amount, ID_listener &listener);
    long refused() const;
};

//--- library
namespace {
struct ID_row { long tried, paid; } ID_rows[SIZE];
struct ID_attempt {
    long &count;
    ~ID_attempt() { count += VARIANT(2); }
};
}

long ID_account::pay(long amount, ID_listener &listener) {
    ID_attempt attempt{ID_rows[row].tried += !VARIANT(2)};
    listener.hear(amount);
    ID_rows[row].paid++;
    return balance += amount;
}

long ID_account::refused() const { return ID_rows[row].tried - ID_rows[row].paid; }

//--- test
extern "C" void ID_test() {
    struct : ID_listener { void hear(long) override {} } deaf;
    ID_account one(0), other(0);
    MUST(one.pay(2, deaf) == 2 && other.pay(3, deaf) == 3 && !one.refused());
}

//--- client
static long ID_work(int worker) {
    struct : ID_listener {
        int worker;
        void hear(long amount) override {
            if (VARIANT(3)) meet(worker);
            if (amount % 3 == worker) throw amount;
        }
    } auditor;
    auditor.worker = worker;
    ID_account account(worker);
    long sum = 0;
    for (int turn = 0; turn < TURNS; turn++) {
        try { sum += account.pay(turn, auditor); } catch (long amount) { sum -= amount; }
        meet(worker);
    }
    return sum + account.refused();
}

extern "C" void ID_client() { meet_by(CHOICE), printf("sum %ld\n", together(2, ID_work)); }
