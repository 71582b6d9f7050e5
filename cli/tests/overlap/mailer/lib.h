#include <memory>
#include <string>
// Its thread waits as WAIT says: 'c' on a condition, 'r' in read, 'p' in poll, 's' in a sleep, 'm' on a semaphore.
class Mailer {
    struct State;
    std::unique_ptr<State> state;
public:
    Mailer();
    ~Mailer();
    void route(const std::string &to);
    void post();
    int sent();
};
