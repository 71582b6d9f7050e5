/* Threads take input queues of a writer's thread, and submit frames to those and to a shared one. Then the file is read back.
   No two threads get the same queue, and each frame is released once and arrives once, whole, and in the order of its thread and queue. */
#include <fstrm.h>
#include <sched.h>
#include <stdatomic.h>

#include "load.h"

enum { FILES = 6, FRAMES = 40000, QUEUES = 16 };

struct frame {
  unsigned thread, number;
};

static struct fstrm_iothr *writer;
static struct fstrm_iothr_queue *shared, *taken[THREADS * QUEUES];
static struct frame frames[THREADS][FRAMES];
static atomic_int released[THREADS][FRAMES];

static void release(void *data, void *count) { CHECK((*(atomic_int *)count)++ == 0); }

static void *submit(void *number) {
  long thread = (long)number;
  for (int i = 0; i < QUEUES; i++) CHECK(taken[thread * QUEUES + i] = fstrm_iothr_get_input_queue(writer));
  for (unsigned i = 0; i < FRAMES; i++) {
    struct fstrm_iothr_queue *queue = i % 2 ? taken[thread * QUEUES] : shared;
    frames[thread][i] = (struct frame){thread, i};
    released[thread][i] = 0;
    fstrm_res result;
    while ((result = fstrm_iothr_submit(writer, queue, &frames[thread][i], sizeof(struct frame), release, &released[thread][i])) ==
           fstrm_res_again)
      sched_yield();
    CHECK(result == fstrm_res_success);
  }
  return NULL;
}

static void write_file(const struct fstrm_file_options *file) {
  struct fstrm_writer *output = fstrm_file_writer_init(file, NULL);
  struct fstrm_iothr_options *options = fstrm_iothr_options_init();
  CHECK(fstrm_iothr_options_set_queue_model(options, FSTRM_IOTHR_QUEUE_MODEL_MPSC) == fstrm_res_success);
  CHECK(fstrm_iothr_options_set_num_input_queues(options, THREADS * QUEUES + 1) == fstrm_res_success);
  CHECK(fstrm_iothr_options_set_input_queue_size(options, 16384) == fstrm_res_success);
  CHECK(output && (writer = fstrm_iothr_init(options, &output)) && (shared = fstrm_iothr_get_input_queue(writer)));
  in_threads(submit);
  CHECK(!fstrm_iothr_get_input_queue(writer));
  for (int i = 0; i < THREADS * QUEUES; i++)
    for (int other = 0; other < i; other++) CHECK(taken[i] != taken[other]);
  fstrm_iothr_destroy(&writer);
  fstrm_iothr_options_destroy(&options);
}

static void read_file(const struct fstrm_file_options *file) {
  struct fstrm_reader *reader = fstrm_file_reader_init(file, NULL);
  unsigned counts[THREADS][2] = {};
  const uint8_t *data;
  size_t size;
  CHECK(reader);
  while (fstrm_reader_read(reader, &data, &size) == fstrm_res_success) {
    struct frame frame;
    CHECK(size == sizeof frame);
    memcpy(&frame, data, size);
    CHECK(frame.thread < THREADS && frame.number < FRAMES && frame.number / 2 == counts[frame.thread][frame.number % 2]++);
    CHECK(released[frame.thread][frame.number] == 1);
  }
  for (int i = 0; i < THREADS; i++) CHECK(counts[i][0] + counts[i][1] == FRAMES);
  fstrm_reader_destroy(&reader);
}

int main(void) {
  struct fstrm_file_options *file = fstrm_file_options_init();
  fstrm_file_options_set_file_path(file, "frames");
  for (int i = 0; i < FILES; i++) write_file(file), read_file(file);
}
