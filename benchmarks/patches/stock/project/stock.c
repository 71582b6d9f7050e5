#include "stock.h"

void stock_init(stock *s, int units) {
  pthread_mutex_init(&s->shelf_lock, NULL);
  pthread_mutex_init(&s->order_lock, NULL);
  pthread_mutex_init(&s->price_lock, NULL);
  s->on_shelf = units;
  s->reserved = s->price = 0;
}

int stock_reserve(stock *s, int units) {
  int status = -1;
  pthread_mutex_lock(&s->shelf_lock);
  if (units > 0 && units <= s->on_shelf) {
    s->on_shelf -= units;
    pthread_mutex_lock(&s->order_lock);
    s->reserved += units;
    pthread_mutex_unlock(&s->order_lock);
    status = 0;
  }
  pthread_mutex_unlock(&s->shelf_lock);
  return status;
}

int stock_cancel(stock *s, int units) {
  pthread_mutex_lock(&s->order_lock);
  if (units <= 0 || units > s->reserved) {
    pthread_mutex_unlock(&s->order_lock);
    return -1;
  }
  s->reserved -= units;
  pthread_mutex_lock(&s->shelf_lock);
  s->on_shelf += units;
  pthread_mutex_unlock(&s->shelf_lock);
  pthread_mutex_unlock(&s->order_lock);
  return 0;
}

int stock_total(stock *s) {
  pthread_mutex_lock(&s->order_lock);
  int total = s->reserved;
  pthread_mutex_lock(&s->shelf_lock);
  total += s->on_shelf;
  pthread_mutex_unlock(&s->shelf_lock);
  pthread_mutex_unlock(&s->order_lock);
  return total;
}

int stock_deliver(stock *s, int units) {
  pthread_mutex_lock(&s->shelf_lock);
  int now = s->on_shelf += units;
  pthread_mutex_unlock(&s->shelf_lock);
  return now;
}

int stock_ship(stock *s) {
  pthread_mutex_lock(&s->order_lock);
  int units = s->reserved;
  s->reserved = 0;
  pthread_mutex_unlock(&s->order_lock);
  return units;
}

int stock_reprice(stock *s, int price) {
  pthread_mutex_lock(&s->price_lock);
  int old = s->price;
  s->price = price;
  pthread_mutex_unlock(&s->price_lock);
  return old;
}
