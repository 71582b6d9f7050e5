// A lazy singleton in a unique_ptr: two first callers both build it, and the second reset destroys the one in use.
// Right: the catalog is built once and every lookup succeeds.
#include <atomic>
#include <cassert>
#include <cstdio>
#include <map>
#include <memory>
#include <string>
#include <thread>
#include <vector>

static std::atomic<int> catalogs_built{0};

class Catalog {
public:
    static const Catalog &get();

    int tile_size(const std::string &operation) const {
        auto it = tiles_.find(operation);
        return it == tiles_.end() ? -1 : it->second;
    }

private:
    Catalog() {
        add("gemm", 128);
        add("conv2d", 64);
        add("reduce", 32);
        catalogs_built++;
    }
    void add(const std::string &operation, int tile) { tiles_[operation] = tile; }

    std::map<std::string, int> tiles_;
};

#ifdef FIXED
const Catalog &Catalog::get() {
    static Catalog catalog;
    return catalog;
}
#else
static std::unique_ptr<Catalog> the_catalog;

const Catalog &Catalog::get() {
    if (!the_catalog)
        the_catalog.reset(new Catalog);
    return *the_catalog;
}
#endif

static void run_layers(int worker) {
    for (const char *operation : {"conv2d", "gemm", "reduce"}) {
        int tile = Catalog::get().tile_size(operation);
        assert(tile > 0);
        std::fprintf(stderr, "worker %d: %s with tile %d\n", worker, operation, tile);
    }
}

int main() {
    std::vector<std::thread> workers;
    for (int i = 0; i < 2; i++)
        workers.emplace_back(run_layers, i);
    for (auto &worker : workers)
        worker.join();
    assert(catalogs_built == 1);
    return 0;
}
