import { createHook } from 'node:async_hooks';

/**
 * Node's test runner follows each promise, to tell which test a stray error belongs to. Where tests make millions, that
 * takes as long as they do. With this preloaded such an error fails the file instead.
 *
 * The runner then cannot tell which `describe` a hook belongs to either. All hooks become those of the file, and the
 * `before` hooks of several suites run side by side. So a hook must not undo or overwrite what another suite needs.
 */
Object.getPrototypeOf(createHook({})).enable = function enable() {
  return this;
};
