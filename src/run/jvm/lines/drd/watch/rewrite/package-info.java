/** Only the agent's private loader sees these classes, and ASM. */
@Deprecated
package drd.watch.rewrite;
