/** A name as the id of a service, a process or a store. Empty if it has no letter or digit to use. */
export const idOf = (name: string): string =>
  name
    .toLowerCase()
    .replaceAll(/[^a-z0-9]+/g, '-')
    .slice(0, 63)
    .replaceAll(/^-|-$/g, '');

/** The id of a further process. `main` is reserved for the service itself. */
export const processIdOf = (name: string): string => (idOf(name) === 'main' ? 'main-process' : idOf(name));

/** An image's name without its registry, publisher, tag and digest. */
export const nameOfImage = (image: string): string => /([^/:@]*)(?::[^/@]*)?(?:@.*)?$/.exec(image)?.[1] ?? '';

/** Whether a binding can set a variable of this name. */
export const isVariableName = (name: string): boolean => /^(?!IDUNN_)[A-Za-z_]\w{0,127}$/.test(name);
