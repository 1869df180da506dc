/** Makes an entry of one exchange, stream or connection: what throws in there ends that one alone. */
export type FaultBarrier = <Args extends readonly unknown[]>(act: (...args: Args) => void) => (...args: Args) => void;

/**
 * Every event, timer and turn in a line enters through here. Whatever it throws, in our code or in a library's that it
 * calls, is given to `fault`, and never reaches who called: an emitter, a timer, or the loop over all others.
 */
export const guardedBy =
  (fault: (error: unknown) => void): FaultBarrier =>
  (act) =>
  (...args) => {
    try {
      act(...args);
    } catch (error) {
      fault(error);
    }
  };
