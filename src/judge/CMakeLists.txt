sources_add(drd_core */*.c */aliases/*.c raft/rules/*.c
  HOT raft/*.c raft/rules/*.c steps/*.c
  COLD account autopsy cause clients clues conclude fingerprint hang promise proof question stall verdict
  MUCH_TESTED diff history raft steps)
