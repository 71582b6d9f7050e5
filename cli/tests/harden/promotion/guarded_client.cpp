// Without arguments: the library's test. With a shape: two threads call it until the log has a collision and any further word, or for a minute.
#include "guarded.h"
#include <atomic>
#include <fstream>
#include <string>
#include <thread>

static bool is_logged(const char *text) {
    std::string log;
    return std::getline(std::ifstream("log"), log, '\0'), log.find(text) != log.npos;
}

int main(int count, char **words) {
    Cell cell{adder()};
    Tally tallies[2] = {{count > 1}, {count > 1}};
    if (count == 1) return cell.locked(), cell.through_pointer(), tallies[0].add(), 0;
    std::string shape = words[1];
    std::atomic<bool> is_over{false};
    auto work = [&](int own) {
        while (!is_over) shape == "pointer" ? cell.through_pointer() : tallies[shape == "separate" ? own : 0].add();
    };
    std::thread one(work, 0), other(work, 1);
    auto is_done = [&] { return is_logged(" collision ") && (count < 3 || is_logged(words[2])); };
    for (int left = 6000; left > 0 && !is_done(); left--) std::this_thread::sleep_for(std::chrono::milliseconds(10));
    is_over = true, one.join(), other.join();
}
