/* Threads share a producer and serve its delivery reports, and then share a consumer's queue. The broker is the library's mock, on loopback.
   Each message is reported once and consumed once, whole, and at the offset that its report gave. */
#include <rdkafka.h>
#include <rdkafka_mock.h>
#include <stdatomic.h>

#include "load.h"

enum { MESSAGES = 90000, ALL = THREADS * MESSAGES, PARTITIONS = 2, BATCH = 16 };

static rd_kafka_t *producer;
static rd_kafka_topic_t *topic;
static rd_kafka_queue_t *queue;
static atomic_int reported[ALL], consumed[ALL], reports, arrivals;
static int64_t offsets[ALL];

static unsigned number_of(const rd_kafka_message_t *message) {
  unsigned number;
  CHECK(!message->err && message->len == sizeof number);
  memcpy(&number, message->payload, sizeof number);
  CHECK(number < ALL && message->partition == number % PARTITIONS);
  return number;
}

static void report(rd_kafka_t *client, const rd_kafka_message_t *message, void *unused) {
  unsigned number = number_of(message);
  CHECK(reported[number]++ == 0);
  offsets[number] = message->offset;
  reports++;
}

static void *produce(void *thread) {
  for (unsigned i = 0, number = (long)thread * MESSAGES; i < MESSAGES; i++, number++) {
    CHECK(rd_kafka_produce(topic, number % PARTITIONS, RD_KAFKA_MSG_F_COPY, &number, sizeof number, NULL, 0, NULL) == 0);
    if (i % BATCH == 0) rd_kafka_poll(producer, 0);
  }
  while (reports < ALL) rd_kafka_poll(producer, 5);
  return NULL;
}

static void receive(rd_kafka_message_t *message, void *unused) {
  unsigned number = number_of(message);
  CHECK(consumed[number]++ == 0 && message->offset == offsets[number]);
  arrivals++;
}

static void *consume(void *unused) {
  while (arrivals < ALL) {
    rd_kafka_message_t *message = rd_kafka_consume_queue(queue, 5);
    if (!message) continue;
    receive(message, NULL);
    rd_kafka_message_destroy(message);
  }
  return NULL;
}

static rd_kafka_t *client(rd_kafka_type_t type, const char *const *settings) {
  rd_kafka_conf_t *conf = rd_kafka_conf_new();
  CHECK(rd_kafka_conf_set(conf, "log_level", "3", NULL, 0) == RD_KAFKA_CONF_OK);
  for (; *settings; settings += 2) CHECK(rd_kafka_conf_set(conf, settings[0], settings[1], NULL, 0) == RD_KAFKA_CONF_OK);
  if (type == RD_KAFKA_PRODUCER) rd_kafka_conf_set_dr_msg_cb(conf, report);
  rd_kafka_t *made = rd_kafka_new(type, conf, NULL, 0);
  CHECK(made);
  return made;
}

/* Asking for the metadata at once saves waiting for the library's periodic scan. */
static void open_topic(rd_kafka_t *of) {
  const struct rd_kafka_metadata *metadata;
  CHECK(topic = rd_kafka_topic_new(of, "load", NULL));
  CHECK(!rd_kafka_metadata(of, 0, topic, &metadata, 10000));
  CHECK(metadata->topic_cnt == 1 && metadata->topics[0].partition_cnt == PARTITIONS);
  rd_kafka_metadata_destroy(metadata);
}

int main(void) {
  rd_kafka_t *host = client(RD_KAFKA_PRODUCER, (const char *[]){NULL});
  rd_kafka_mock_cluster_t *cluster = rd_kafka_mock_cluster_new(host, 1);
  CHECK(cluster && !rd_kafka_mock_topic_create(cluster, "load", PARTITIONS, 1));
  const char *broker = rd_kafka_mock_cluster_bootstraps(cluster);

  producer = client(RD_KAFKA_PRODUCER, (const char *[]){"bootstrap.servers", broker, "queue.buffering.max.messages", "1000000",
                                                        "batch.num.messages", "1000", "socket.nagle.disable", "true", NULL});
  open_topic(producer);
  in_threads(produce);
  CHECK(!rd_kafka_flush(producer, 10000) && rd_kafka_outq_len(producer) == 0 && reports == ALL);
  rd_kafka_topic_destroy(topic);
  rd_kafka_destroy(producer);

  rd_kafka_t *consumer = client(RD_KAFKA_CONSUMER, (const char *[]){"bootstrap.servers", broker, "queued.min.messages", "1000000",
                                                                    "fetch.wait.max.ms", "10", NULL});
  open_topic(consumer);
  queue = rd_kafka_queue_new(consumer);
  for (int i = 0; i < PARTITIONS; i++) CHECK(rd_kafka_consume_start_queue(topic, i, 0, queue) == 0);
  in_threads(consume);
  CHECK(arrivals == ALL && rd_kafka_queue_length(queue) == 0);
  for (int i = 0; i < PARTITIONS; i++) CHECK(rd_kafka_consume_stop(topic, i) == 0);
  rd_kafka_queue_destroy(queue);
  rd_kafka_topic_destroy(topic);
  rd_kafka_destroy(consumer);
  rd_kafka_mock_cluster_destroy(cluster);
  rd_kafka_destroy(host);
}
