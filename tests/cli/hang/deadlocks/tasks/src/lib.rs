//! Tests whose tokio tasks wait forever. A comment names each line that drd explain must show.
#![cfg(test)]
use std::{future::Future, pin::Pin, sync::Arc, time::Duration};
use tokio::sync::{mpsc, oneshot, Barrier, Mutex, Notify};
use tokio::time::{sleep, timeout};

async fn transfer(from: Arc<Mutex<u64>>, to: Arc<Mutex<u64>>, both: Arc<Barrier>) {
    let _from = from.lock().await;
    both.wait().await;
    let _to = to.lock().await; // locks: for a mutex
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn locks() {
    let (a, b) = (Arc::new(Mutex::new(0)), Arc::new(Mutex::new(0)));
    let both = Arc::new(Barrier::new(2));
    tokio::spawn(async {}).await.unwrap();
    tokio::spawn(transfer(a.clone(), b.clone(), both.clone()));
    tokio::spawn(transfer(b, a, both)).await.unwrap(); // locks: for a task to end
}

fn flush(flushed: Arc<Notify>) -> Pin<Box<dyn Future<Output = ()> + Send>> {
    Box::pin(async move {
        flushed.notified().await; // late: for a notification
    })
}

async fn serve(mut requests: mpsc::Receiver<oneshot::Sender<u64>>) {
    while let Some(answer) = requests.recv().await {
        flush(Arc::new(Notify::new())).await;
        answer.send(1).unwrap();
    }
}

async fn ask(server: mpsc::Sender<oneshot::Sender<u64>>) -> u64 {
    let (answer, answered) = oneshot::channel();
    server.send(answer).await.unwrap();
    answered.await.unwrap() // late: to receive from a channel, with a timeout
}

async fn tick(stop: Arc<Notify>) {
    tokio::select! { // late: in a select
        _ = stop.notified() => {}
        _ = sleep(Duration::from_secs(60)) => {}
    }
}

#[tokio::test]
async fn late() {
    let (server, requests) = mpsc::channel(1);
    tokio::spawn(serve(requests));
    tokio::spawn(tick(Arc::new(Notify::new())));
    timeout(Duration::from_millis(300), ask(server)).await.unwrap();
}

#[tokio::test]
async fn silent() {
    let applied = Arc::new(Notify::new());
    let notify = applied.clone();
    tokio::spawn(async move {
        let log = vec![1, 2];
        assert!(log.len() > 2, "the log has {} entries", log.len()); // panics
        notify.notify_one();
    });
    applied.notified().await; // silent: for a notification
}

// Nothing here starts a second thread, or ends a wait with a system call.
#[tokio::test]
async fn alone() {
    let (_server, mut answers) = mpsc::channel::<u64>(1);
    let client = tokio::spawn(async move {
        answers.recv().await; // alone: to receive from a channel
    });
    client.await.unwrap(); // alone: for a task to end
}
