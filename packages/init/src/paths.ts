/** Whether the path is the directory, or lies below it. */
export const isWithin = (path: string, directory: string | undefined): boolean =>
  directory !== undefined && `${path}/`.startsWith(directory.endsWith('/') ? directory : `${directory}/`);
