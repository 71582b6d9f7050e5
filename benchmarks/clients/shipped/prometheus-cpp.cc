// Threads add, update, collect and remove the metrics of one registry. No update is lost, and each sample is consistent.
#include <prometheus/counter.h>
#include <prometheus/histogram.h>
#include <prometheus/registry.h>
#include <prometheus/summary.h>

#include "load.h"

using namespace prometheus;

enum { JOBS = 4000, SESSIONS = 12000, OBSERVATIONS = 12000, VALUE = 2 };

static Registry registry;
static Histogram *histogram;
static Summary *summary;

static void *run_jobs(void *number) {
  const std::string name = "job_" + std::to_string((long)number);
  for (int job = 0; job < JOBS; job++) {
    auto &family = BuildCounter().Name(name).Register(registry);
    family.Add({}).Increment(job);
    BuildCounter().Name("jobs").Register(registry).Add({}).Increment();
    if (job % 4 == 0) {
      int found = 0;
      for (const auto &sample : registry.Collect()) found += sample.name == name && sample.metric.at(0).counter.value == job;
      CHECK(found == 1);
    }
    CHECK(registry.Remove(family));
  }
  return nullptr;
}

static void *run_sessions(void *number) {
  auto &family = BuildCounter().Name("sessions").Register(registry);
  for (int session = 0; session < SESSIONS; session++) {
    const std::string id = std::to_string((long)number * SESSIONS + session);
    const Labels labels{{"id", id}};
    auto &counter = family.Add(labels);
    counter.Increment();
    CHECK(family.Has(labels) && counter.Value() == 1);
    if (session % 8 == 0) {
      const auto samples = family.Collect();
      int found = 0;
      for (const auto &metric : samples.at(0).metric) found += metric.label.at(0).value == id;
      CHECK(found == 1);
    }
    family.Remove(&counter);
    CHECK(!family.Has(labels));
  }
  return nullptr;
}

static void *observe(void *) {
  for (unsigned i = 0; i < OBSERVATIONS; i++) {
    if (i % 2) histogram->Observe(VALUE);
    else histogram->ObserveMultiple({0, 1, 0}, VALUE);
    summary->Observe(VALUE);
    if (i % 32) continue;
    const auto buckets = histogram->Collect().histogram;
    CHECK(buckets.sample_count > i && buckets.sample_sum == buckets.sample_count * VALUE);
    const auto ranks = summary->Collect().summary;
    CHECK(ranks.sample_count > i && ranks.sample_sum == ranks.sample_count * VALUE && ranks.quantile.at(0).value == +VALUE);
  }
  return nullptr;
}

int main() {
  in_threads(run_jobs);
  in_threads(run_sessions);
  const auto left = registry.Collect();
  CHECK(left.size() == 1 && left[0].metric.at(0).counter.value == THREADS * JOBS);
  histogram = &BuildHistogram().Name("sizes").Register(registry).Add({}, Histogram::BucketBoundaries{1, 4});
  summary = &BuildSummary().Name("times").Register(registry).Add({}, Summary::Quantiles{{0.5, 0.05}}, std::chrono::hours{1}, 2);
  in_threads(observe);
  CHECK(histogram->Collect().histogram.sample_count == THREADS * OBSERVATIONS);
  CHECK(summary->Collect().summary.sample_count == THREADS * OBSERVATIONS);
}
