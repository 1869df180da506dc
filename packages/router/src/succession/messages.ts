/**
 * The messages between a router and its successor, over the child's IPC channel. A listening socket is sent as a handle
 * with its reply, so both processes hold the same socket. No connection, accepted or not, is lost when the predecessor
 * closes it, and no other process can bind the address in between (F26).
 */
export type ToPredecessor =
  /** The successor has loaded its code, and has changed nothing yet. */
  { readonly kind: 'up' } | { readonly kind: 'want'; readonly address: string };

export type ToSuccessor =
  /** The successor may now take the state, the lock and the control socket. An older router sends no `logins`. */
  { readonly kind: 'go'; readonly logins?: unknown } | { readonly kind: 'listener'; readonly address: string };
