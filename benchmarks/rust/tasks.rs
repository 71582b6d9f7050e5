//! Two tasks and a mutex, on both runtimes of tokio.
#![cfg(test)]
use std::sync::Arc;

use tokio::sync::Mutex;

/// `atomfix-bench` changes this line.
const STOCK: u32 = 100;

async fn two_buyers() {
    let stock = Arc::new(Mutex::new(STOCK));
    let buyers = [stock.clone(), stock.clone()].map(|stock| {
        tokio::spawn(async move {
            for _ in 0..2 {
                *stock.lock().await -= 1;
            }
        })
    });
    for buyer in buyers {
        buyer.await.unwrap();
    }
    assert_eq!(*stock.lock().await, STOCK - 4);
}

#[tokio::test]
async fn current_thread() {
    two_buyers().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn multi_thread() {
    two_buyers().await;
}
