#pragma once
// The stock of one article: units are on the shelf, or reserved for orders.
#include <pthread.h>

typedef struct {
  pthread_mutex_t shelf_lock;
  int on_shelf;
  pthread_mutex_t order_lock;
  int reserved;
  pthread_mutex_t price_lock;
  int price;
} stock;

void stock_init(stock *s, int units);
int stock_reserve(stock *s, int units);
int stock_cancel(stock *s, int units);
int stock_total(stock *s);
int stock_deliver(stock *s, int units);
int stock_ship(stock *s);
int stock_reprice(stock *s, int price);
