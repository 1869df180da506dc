/** Whether a path has the form `C:\…`, regardless of the current operating system. */
export const isWindowsPath = (path: string): boolean => /^[A-Za-z]:\\/.test(path);

/** The rules are those of Microsoft's "Naming Files, Paths, and Namespaces". */
const DEVICE = /^(?:con|prn|aux|nul|conin\$|conout\$|(?:com|lpt)[\d¹²³]) *(?:\.|$)/i;

/** Why Windows cannot hold a file of this name; `null` when it can. */
export function unfitForWindows(name: string): string | null {
  const [character] = /[<>:"/\\|?*\p{Cc}]/u.exec(name) ?? [];
  if (character !== undefined) return `Windows allows no ${JSON.stringify(character)} in a name`;
  if (name === '' || /[. ]$/.test(name)) return 'Windows allows no name that is empty or ends in a dot or a space';
  return DEVICE.test(name) ? `Windows takes ${name} for a device` : null;
}

/** Whether a path has a drive and is in the canonical form that Windows itself would write. */
export const isPlainWindowsPath = (path: string): boolean =>
  isWindowsPath(path) &&
  (path.length === 3 ||
    path
      .slice(3)
      .split('\\')
      .every((name) => unfitForWindows(name) === null));
