/** The program that an allocation's starter runs. The orders are in a private file and never pass through Nomad. */
export interface StarterOrders {
  readonly argv: readonly [string, ...string[]];
  readonly environment: Readonly<Record<string, string>>;
  readonly cwd: string;
  /** The fifo that takes the program's output. */
  readonly output: string;
  /** For an operator's command, in place of `output`: the fifos of its input, output and errors. */
  readonly streams?: readonly [string, string, string];
  /** Where the unified hierarchy of control groups is mounted. */
  readonly hierarchy: string;
  /** The daemon's pid namespace. In another one, the starter's pid would name a different process. */
  readonly pidNamespace: string;
  /** The file for the `StarterReceipt`. */
  readonly receipt: string;
}

/** Written by the one starter that took the orders. */
export interface StarterReceipt {
  readonly pid: number;
  readonly allocation: string;
  /** The directory of the program's control group. */
  readonly group: string;
}
