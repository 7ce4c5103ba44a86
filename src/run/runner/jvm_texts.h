/* The Java sources and Gradle scripts of this folder, as texts. */
#ifndef DRD_RUNNER_JVM_TEXTS_H
#define DRD_RUNNER_JVM_TEXTS_H

extern const char jvm_text_main[], jvm_text_junit4[], jvm_text_junit5[], jvm_text_testng[], jvm_text_maven[],
    jvm_text_gradle_list[], jvm_text_gradle_rerun[];

#endif
