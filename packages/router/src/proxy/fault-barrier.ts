/** Wraps a callback of one exchange, stream or connection, so that an exception ends only that one. */
export type FaultBarrier = <Args extends readonly unknown[]>(act: (...args: Args) => void) => (...args: Args) => void;

/**
 * Wraps every event handler, timer and queued callback. An exception from our code or a library's goes to `fault`, and
 * never reaches the caller, which may be an emitter, a timer or a loop over all connections.
 */
export const faultBarrier =
  (fault: (error: unknown) => void): FaultBarrier =>
  (act) =>
  (...args) => {
    try {
      act(...args);
    } catch (error) {
      fault(error);
    }
  };
