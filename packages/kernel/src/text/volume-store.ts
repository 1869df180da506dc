/**
 * Builds the store for a container's directory. Its id comes from the path, with a number added if that id is taken.
 */
export function volumeStore(mount: string, taken: readonly unknown[]) {
  const name = (mount.toLowerCase().match(/[a-z0-9]+/g) ?? ['root']).join('-').slice(-60).replace(/^-/, '');
  let id = name;
  for (let number = 2; taken.includes(id); number += 1) id = `${name}-${number}`;
  return { id, kind: 'files', path: id, mount } as const;
}
