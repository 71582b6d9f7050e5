// host FUNCTION: loads the clients, and runs one.
#include <dlfcn.h>

int main(int count, char **words) {
    void *clients = dlopen("./clients.so", RTLD_NOW);
    void (*client)(void) = clients && count == 2 ? (void (*)(void))dlsym(clients, words[1]) : 0;
    return client ? client(), 0 : 2;
}
