// A getter locks, but returns a reference to a global std::string; the caller copies it while another thread assigns to it.
// Right: the text that is read is one that was set, whole.
#include <cassert>
#include <cstdio>
#include <cstring>
#include <mutex>
#include <string>
#include <thread>

static const char *const kNone = "None";
static const char *const kGain = "gain is out of range";
static const char *const kTune = "the synthesizer did not lock at the requested frequency";

static std::mutex error_mutex;
static std::string error_text = kNone;

#ifdef FIXED
static std::string current_error() {
#else
static const std::string &current_error() {
#endif
    std::lock_guard<std::mutex> lock(error_mutex);
    return error_text;
}

static void set_error(const std::string &text) {
    std::lock_guard<std::mutex> lock(error_mutex);
    error_text = text;
}

extern "C" void radio_last_error(char *out, size_t size) {
    std::string text = current_error();
    std::memset(out, 0, size);
    std::strncpy(out, text.c_str(), size - 1);
}

extern "C" int radio_set_gain(int decibels) {
    set_error(decibels > 60 ? kGain : kNone);
    return decibels > 60 ? -1 : 0;
}

extern "C" int radio_tune(double hertz) {
    set_error(hertz > 6e9 ? kTune : kNone);
    return hertz > 6e9 ? -1 : 0;
}

static void report(const char *call) {
    char text[96];
    radio_last_error(text, sizeof text);
    std::fprintf(stderr, "%s failed: %s\n", call, text);
    assert(!std::strcmp(text, kNone) || !std::strcmp(text, kGain) || !std::strcmp(text, kTune));
}

int main() {
    std::thread rx([] {
        for (int gain : {80, 70, 60})
            if (radio_set_gain(gain) != 0)
                report("set_gain");
    });
    std::thread tx([] {
        for (double hertz : {7e9, 2.4e9})
            if (radio_tune(hertz) != 0)
                report("tune");
    });
    rx.join();
    tx.join();
    return 0;
}
