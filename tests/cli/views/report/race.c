/* With a delay before the store in `reply`, the check in main reads too early. Its lines and values look like markup,
 * and a comment has a secret. */
#include <assert.h>
#include <pthread.h>
#include <unistd.h>

static volatile int has_replied;

static void *reply(void *unused)
{
    has_replied = 1; /* delayed <img src=x onerror=hostile=10> */
    return unused;
}

int main(void)
{
    pthread_t thread;
    const char *text = "</code><script>hostile=9</script>";
    pthread_create(&thread, NULL, reply, NULL);
    usleep(2000);
    assert(has_replied && text); /* swordfish-in-the-source */
    pthread_join(thread, NULL);
    return 0;
}
