sources_add(drd_core */*.c */aliases/*.c raft/rules/*.c
  HOT raft/*.c raft/rules/*.c steps/*.c
  COLD account autopsy cause checks clients clues conclude fingerprint hang moment promise proof question reasons stall verdict
  MUCH_TESTED diff history raft steps)
