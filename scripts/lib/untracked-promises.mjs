import { createHook } from 'node:async_hooks';

/**
 * Node's test runner follows each promise, to tell which test a stray error belongs to. Where tests make millions, that
 * takes as long as they do. With this preloaded such an error fails the file instead.
 */
Object.getPrototypeOf(createHook({})).enable = function enable() {
  return this;
};
