// Compression and decompression of one connection share a scratch buffer that zlib fills; two threads use them (link with -lz).
// Right: what is sent and what is received both decode to their own text.
#include <cassert>
#include <cstdio>
#include <memory>
#include <string>
#include <thread>
#include <vector>
#include <zlib.h>

class Codec {
public:
    Codec() : scratch_(new unsigned char[kSize]), second_(new unsigned char[kSize]) {
        deflateInit2(&out_, Z_BEST_SPEED, Z_DEFLATED, -9, 1, Z_DEFAULT_STRATEGY);
        inflateInit2(&in_, -9);
    }
    ~Codec() {
        deflateEnd(&out_);
        inflateEnd(&in_);
    }

    std::string pack(const std::string &text) {
        std::string frame;
        out_.next_in = (Bytef *)text.data();
        out_.avail_in = text.size();
        do {
            out_.next_out = scratch_.get();
            out_.avail_out = kSize;
            deflate(&out_, Z_SYNC_FLUSH);
            frame.append((char *)scratch_.get(), kSize - out_.avail_out);
        } while (out_.avail_out == 0);
        return frame;
    }

    std::string unpack(const std::string &frame) {
#ifdef FIXED
        unsigned char *buffer = second_.get();
#else
        unsigned char *buffer = scratch_.get();
#endif
        std::string text;
        in_.next_in = (Bytef *)frame.data();
        in_.avail_in = frame.size();
        do {
            in_.next_out = buffer;
            in_.avail_out = kSize;
            inflate(&in_, Z_SYNC_FLUSH);
            text.append((char *)buffer, kSize - in_.avail_out);
        } while (in_.avail_out == 0);
        return text;
    }

private:
    static constexpr size_t kSize = 256;
    z_stream out_{}, in_{};
    std::unique_ptr<unsigned char[]> scratch_, second_;
};

static std::string message(const char *kind, int n) { return std::string(kind) + " number " + std::to_string(n); }

int main() {
    Codec server, client;
    std::vector<std::string> incoming, outgoing;
    for (int i = 0; i < 3; i++)
        incoming.push_back(client.pack(message("request", i)));

    std::thread io([&] {
        for (int i = 0; i < 3; i++) {
            std::string text = server.unpack(incoming[i]);
            std::fprintf(stderr, "received %zu bytes\n", text.size());
            assert(text == message("request", i));
        }
    });
    std::thread publisher([&] {
        for (int i = 0; i < 3; i++)
            outgoing.push_back(server.pack(message("update", i)));
    });
    io.join();
    publisher.join();
    for (int i = 0; i < 3; i++)
        assert(client.unpack(outgoing[i]) == message("update", i));
    return 0;
}
