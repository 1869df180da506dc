const INTERNAL: ReadonlySet<string> = new Set(
  [
    ['node', 'git', 'git reader', 'control groups', 'socket paths', 'runtime directory', 'disk of runtime'],
    ['key files', 'record store', 'clocks', 'observer', 'attendant', 'sandbox', 'forwarded headers'],
  ].flat(),
);

const PLAIN: Readonly<Record<string, string>> = {
  attendant: 'health checker',
  'disk of state': 'disk of records',
  'disk of releases': 'disk of builds',
};

/** The checks of `doctor` for people: plain names, and Idunn's own parts only if they are in trouble. */
export const plainChecks = <C extends { readonly check: string; readonly verdict: string }>(
  checks: readonly C[],
): C[] =>
  checks
    .filter(({ check, verdict }) => verdict !== 'good' || !INTERNAL.has(check))
    .map((one) => ({ ...one, check: PLAIN[one.check] ?? one.check }));
