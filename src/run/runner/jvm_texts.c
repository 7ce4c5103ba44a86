#include "runner/jvm_texts.h"

#define EMBED(name, file)                                                                                              \
    __asm__(".pushsection .rodata\n.globl " #name "\n" #name ": .incbin \"runner/" file "\"\n.byte 0\n.popsection")

EMBED(jvm_text_main, "DrdMain.java");
EMBED(jvm_text_junit4, "DrdJUnit4.java");
EMBED(jvm_text_junit5, "DrdJUnit5.java");
EMBED(jvm_text_testng, "DrdTestNG.java");
EMBED(jvm_text_maven, "DrdMaven.java");
EMBED(jvm_text_gradle_list, "list.gradle");
EMBED(jvm_text_gradle_rerun, "rerun.gradle");
