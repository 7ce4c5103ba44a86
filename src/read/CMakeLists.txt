sources_add(drd_core */*.c protocol/adapters/*.c
  HOT flow/*.c formats/*.c index/*.c protocol/*.c generic/*.c printed/*.c requests/*.c sources/*.c
  COLD checkout copies merge
  MUCH_TESTED failure flow formats index protocol generic printed requests sources)
