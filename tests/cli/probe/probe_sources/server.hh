namespace lab {
struct server {
    virtual ~server();
    int term = 7;
};
} // namespace lab
