/* Defines the struct that values.cc only declares. */
struct Secret {
    int code;
};

struct Secret secret = {42};
