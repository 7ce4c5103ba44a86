/* Two nodes lead term 5. The program passes, and only probes see that. */
#include <unistd.h>

struct node {
    long id, term, role;
};

void tick(struct node *n)
{
    usleep((unsigned)n->id);
}

int main(void)
{
    struct node nodes[] = {{1, 5, 0}, {2, 5, 0}};
    for (int i = 0; i < 4; i++) {
        tick(&nodes[i % 2]);
        nodes[i % 2].role = 1;
    }
    return 0;
}
