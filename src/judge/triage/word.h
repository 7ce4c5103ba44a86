#ifndef DRD_TRIAGE_WORD_H
#define DRD_TRIAGE_WORD_H

struct conclusion;

/* The verdict in the word that drd explain uses for it, as a heading or after VERDICT: "violated", "stuck". */
const char *triage_word(const struct conclusion *c);

#endif
