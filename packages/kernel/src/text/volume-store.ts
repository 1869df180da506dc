/** The store for a directory of a container, named after its whole path, and unlike all `taken` names. */
export function volumeStore(mount: string, taken: readonly unknown[]) {
  const name = (mount.toLowerCase().match(/[a-z0-9]+/g) ?? ['root']).join('-').slice(-60).replace(/^-/, '');
  let id = name;
  for (let number = 2; taken.includes(id); number += 1) id = `${name}-${number}`;
  return { id, kind: 'files', path: id, mount } as const;
}
