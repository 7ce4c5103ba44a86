#include "server.hh"

lab::server::~server() = default;
