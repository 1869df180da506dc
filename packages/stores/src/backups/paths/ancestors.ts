/** Whether `path` is `top` or lies below it. */
export const isAt = (top: string, path: string): boolean => path === top || path.startsWith(`${top}/`);

/** The directories above a path, outermost first. */
export function ancestorsOf(path: string): readonly string[] {
  const names = path.split('/');
  return names.slice(1).map((_, index) => names.slice(0, index + 1).join('/'));
}
