const UNITS = ['bytes', 'KiB', 'MiB', 'GiB', 'TiB'];

/** A human-readable size: `812 bytes`, `3.4 MiB`. */
export function bytes(count: number): string {
  const power = count < 1_024 ? 0 : Math.min(UNITS.length - 1, Math.floor(Math.log2(count) / 10));
  const value = count / 1_024 ** power;
  return `${power === 0 || Number.isInteger(value) ? value : value.toFixed(1)} ${UNITS[power] ?? ''}`;
}
