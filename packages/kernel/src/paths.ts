/** Whether `path` is `top` or lies below it. Both use `/` as their separator, and `top` does not end with one. */
export const isWithin = (path: string, top: string): boolean =>
  path.startsWith(top) && (path.length === top.length || path[top.length] === '/');

const OF_KERNEL = /^\/(?:dev|proc|sys|lib\/modules|etc\/localtime|etc\/timezone)(?:\/|$)/;
/** Removable disks are mounted below `/run/media`. */
const OF_SOCKETS = /^\/(?:run(?!\/media\/)|var\/run|tmp\/\.X11-unix)(?:\/|$)|\.sock$/;

/** Whether a path names the machine's devices, sockets or clock, which nobody expects in a backup. */
export const holdsNoData = (path: string): boolean => OF_KERNEL.test(path) || OF_SOCKETS.test(path);
