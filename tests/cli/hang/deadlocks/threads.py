import threading

first, second = threading.Lock(), threading.Event()


def other():
    with first:
        second.wait()  # python:wait


thread = threading.Thread(target=other)
thread.start()
thread.join()  # python:wait
