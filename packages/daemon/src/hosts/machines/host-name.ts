/** The name of a machine that follows from its host name. */
export const nameOfHost = (host: string): string =>
  (host.toLowerCase().split('.')[0] ?? '').replaceAll(/[^a-z0-9]+/g, '-').replaceAll(/^-|-$/g, '');
