/* Runs the main() of a module.
 *
 *     module_host MODULE [ARGUMENT...] */
#include <dlfcn.h>

int main(int argc, char **argv)
{
    if (argc < 2)
        return 2;
    int (*module_main)(int, char **) = dlsym(dlopen(argv[1], RTLD_NOW), "main");
    return module_main(argc - 1, argv + 1);
}
