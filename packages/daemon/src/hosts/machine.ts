/** The name of the daemon's own machine. */
export const MACHINE = 'local';
