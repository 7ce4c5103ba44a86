// The globals of Node.js that our scripts use, so that style.sh needs no package of declarations.
declare const Buffer: any, console: any, process: any;
declare const clearInterval: any, clearTimeout: any, setInterval: any, setTimeout: any;
declare function require(name: string): any;
declare module "node:*";
