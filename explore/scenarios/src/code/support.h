/* Written by `atomfix api`: values for generated calls, and their results as text. */
#include <assert.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#ifdef __cplusplus
#include <unistd.h>
#else
int usleep(unsigned), chdir(const char *);
char *mkdtemp(char *);
#endif

enum { API_TEXT = 400, API_ITEMS = 120 };

/* A handle that other threads may use too. */
#define API_SHARED(handle) handle
/* A structure that the library may keep. */
#define API_GIVEN(...) __VA_ARGS__
/* A factory, after the function that starts its library has been called once. */
#define API_AFTER(start, factory) (api_is_started++ ? (void)0 : (void)start(), factory)
static int api_is_started;
/* Examples in place of "b" and "c". A call may take any small number for their length. */
#define API_ZEROS "\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0"
#define API_STRING(name, b, c) (*(name) == 'b' ? b API_ZEROS : *(name) == 'c' ? c API_ZEROS : (name))

/* Blocks of the heap that begin with "a", "b" or "c". The library may keep or free them. */
static void *api_item[API_ITEMS];
static int api_item_count;

static inline void *api_block(int number) { return memset(calloc(1, 256), 'a' + number % 3, 1); }

static inline void api_make_items(int count) {
    for (; api_item_count < count; api_item_count++) api_item[api_item_count] = api_block(api_item_count);
}

static inline void api_text(char *out, const char *text) {
    size_t at = 0;
    while (out[at]) at++;
    for (; *text && at + 1 < API_TEXT; text++) out[at++] = *text >= ' ' && *text <= '~' ? *text : '?';
    out[at] = 0;
}

static inline void api_string(char *out, const char *text) { api_text(out, text ? text : "null"); }

static inline void api_integer(char *out, long long value) {
    char text[32];
    snprintf(text, sizeof text, "%lld", value);
    api_text(out, text);
}

/* Sums in another order may differ in their last digits. */
static inline void api_real(char *out, double value) {
    char text[32];
    snprintf(text, sizeof text, "%.5g", value);
    api_text(out, text);
}

/* What it points to may be gone, so only its identity counts. */
static inline void api_pointer(char *out, const volatile void *pointer) {
    int item = 0;
    while (item < api_item_count && api_item[item] != pointer) item++;
    api_text(out, !pointer ? "null" : item < api_item_count ? "item " : "pointer");
    if (pointer && item < api_item_count) api_integer(out, item);
    else if (pointer) api_text(out, " #"), api_integer(out, (long long)pointer);
}

/* Takes back the field that begins at `start` if its value, which begins at `value`, is zero or empty. */
static inline void api_drop_empty(char *out, size_t start, size_t value) {
    const char *text = out + value;
    if (!strcmp(text, "0") || !strcmp(text, "{}") || !strcmp(text, "[]") || !strcmp(text, "\"\"") || !*text) out[start] = 0;
}

/* After the threads, the callbacks that a call runs are part of its result. */
static __thread char *api_observed;
static __thread int api_is_nested;
static void (*api_nested)(int object);

static volatile int api_g_has_run;

/* Whether the callback `g` has run, or runs within four seconds. */
__attribute__((no_sanitize("thread"))) static inline int api_g_runs(void) {
    unsigned turn;
    for (turn = 0; turn < 16 && !api_g_has_run; turn++) usleep(1000u << (turn < 9 ? turn : 9));
    return api_g_has_run;
}

__attribute__((no_sanitize("thread"))) static inline void api_called(int callback) {
    if (API_AWAITS_G && callback == 1) api_g_has_run = 1;
    if (api_observed && !api_is_nested) api_text(api_observed, callback % 2 ? "g()" : "f()");
    if (callback < 2 || api_is_nested || !api_nested) return;
    api_is_nested = 1;
    api_nested(callback - 2);
    api_is_nested = 0;
}

/* The callbacks in structures, whatever their parameters. */
static inline long api_f(void) { return api_called(0), 0; }
static inline long api_g(void) { return api_called(1), 0; }

/* Replaces the addresses in a text by numbers from 1. */
static inline void api_number_pointers(char *text) {
    static long long seen[4 * API_TEXT];
    char number[16], *rest;
    int count = 0, at, length;
    while ((text = strstr(text, "pointer #"))) {
        seen[count] = strtoll(text += strlen("pointer #"), &rest, 10);
        for (at = 0; seen[at] != seen[count];) at++;
        count += at == count;
        length = snprintf(number, sizeof number, "%d", at + 1);
        memmove(text + length, rest, strlen(rest) + 1);
        memcpy(text, number, length);
    }
}

/* Whether the results, joined by " | ", are one of the strings before the null pointer. Prints them if not. */
static inline int api_is_one_of(char (*results)[API_TEXT], int count, const char *const *expected) {
    static char all[40 * (API_TEXT + 3)];
    int at;
    for (at = 0; at < count; at++) strcat(strcat(all, at ? " | " : ""), results[at]);
    api_number_pointers(all);
    for (; *expected; expected++)
        if (!strcmp(all, *expected)) return 1;
    fprintf(stderr, "no sequential order gives: %s\n", all);
    return 0;
}

#ifdef __cplusplus
#include <chrono>
#include <memory>
#include <string>
#include <thread>

/* The callback `g` adds one to a number that it is given to change. */
template <class T> void api_change(const T &) {}
inline void api_change(int &value) { value = (int)(value + 1u); }
template <class K> void api_change(std::pair<K, int> &entry) { api_change(entry.second); }

template <class R> struct api_callback {
    int number;
    template <class... A> R operator()(A &&...given) const {
        int each[] = {0, (number == 1 ? api_change(static_cast<A &&>(given)) : void(), 0)...};
        return (void)each, api_called(number), R();
    }
};
template <class R, class... A> struct api_function {
    int number;
    R operator()(A...) const { return api_called(number), R(); }
};

template <class T> T *api_object(T *object) { return object; }
template <class T> T *api_object(T &object) { return &object; }
template <class T> T *api_object(const T &&object) { return new T(const_cast<T &&>(object)); }
template <class T> T *api_object(std::shared_ptr<T> &&object) { return (new std::shared_ptr<T>(object))->get(); }
template <class T, class D> T *api_object(std::unique_ptr<T, D> &&object) { return object.release(); }
#endif

/* The string "a" names a folder in it. */
static inline void api_enter_new_folder(void) {
    char name[] = "scratch-XXXXXX";
    if (!mkdtemp(name) || chdir(name) || mkdir("a", 0700)) abort();
}

#ifdef __cpp_exceptions
#define API_TRY(out, ...) try { __VA_ARGS__ } catch (...) { api_text(out, "throws"); }
#else
#define API_TRY(out, ...) { __VA_ARGS__ }
#endif
