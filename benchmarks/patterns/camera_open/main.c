// Opening a camera starts its capture thread before the frame buffer and the exposure are set; several cameras are opened in turn.
// Right: every camera captures all frames with its own exposure. An argument scales the work.
#include <assert.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define FRAMES 2
#define PIXELS 8
#define FRAME_INTERVAL_US 200

struct camera {
    pthread_t thread;
    int exposure;
    unsigned char *frames;
    int captured;
};

static void *capture(void *arg) {
    struct camera *c = arg;
    for (int frame = 0; frame < FRAMES; frame++) {
        usleep(FRAME_INTERVAL_US);
        assert(c->frames);
        memset(c->frames + frame * PIXELS, c->exposure, PIXELS);
        c->captured++;
    }
    return NULL;
}

static void configure(struct camera *c, int port) {
    c->exposure = 10 + port % 100;
    c->frames = calloc(FRAMES, PIXELS);
}

static struct camera *camera_open(int port) {
    struct camera *c = calloc(1, sizeof *c);
#ifdef FIXED
    configure(c, port);
#endif
    pthread_create(&c->thread, NULL, capture, c);
#ifndef FIXED
    configure(c, port);
#endif
    return c;
}

static int camera_close(struct camera *c) {
    int brightness = 0;
    pthread_join(c->thread, NULL);
    for (int i = 0; i < c->captured * PIXELS; i++)
        brightness += c->frames[i];
    free(c->frames);
    free(c);
    return brightness;
}

int main(int argc, char **argv) {
    int count = 2 * (argc > 1 ? atoi(argv[1]) : 1);
    struct camera **rig = calloc(count, sizeof *rig);
    for (int port = 0; port < count; port++)
        rig[port] = camera_open(port);
    for (int port = 0; port < count; port++) {
        int brightness = camera_close(rig[port]);
        assert(brightness == FRAMES * PIXELS * (10 + port % 100));
    }
    free(rig);
    return 0;
}
