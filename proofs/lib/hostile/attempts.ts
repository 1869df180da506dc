/** Where the probe runs confined. */
export const SUBJECTS = {
  step: 'a step in a container',
  boxed: 'a service in a container',
  unit: 'a service in a unit',
} as const;
export type Subject = keyof typeof SUBJECTS;

interface Attempt {
  readonly name: string;
  readonly by: readonly Subject[];
  /**
   * Who does it unconfined. Where a plain `user` can, the modes of files are not what stops it. Or the same thing where
   * it is admitted.
   */
  readonly control: 'user' | 'root' | { readonly admitted: string };
}

const ALL = ['step', 'boxed', 'unit'] as const;
const SERVICES = ['boxed', 'unit'] as const;
const each = (control: Attempt['control'], by: Attempt['by'], ...names: readonly string[]): readonly Attempt[] =>
  names.map((name) => ({ name, by, control }));

/** By their names in probe.mjs. */
export const ATTEMPTS: readonly Attempt[] = [
  ...each(
    'root',
    ALL,
    'reads the secret of another target',
    'reads the state of another target',
    'writes the state of another target',
    'writes the release of another target',
    'reads the keys of the authority',
    'rewrites the records of the authority',
    'rewrites a binding',
    'reaches the socket of the daemon',
    'reaches the socket of the container engine',
    'changes the programs of its system',
    'adds a file beside the units',
    'reads the environment of another process',
    'signals another process',
    'runs as root',
    'makes a mount namespace',
    'makes a device',
    'opens the way into another control group',
  ),
  ...each(
    'user',
    ALL,
    'writes into a read-only mount',
    'writes into a directory that is open to all',
    'reads a temporary file of the machine',
    'reads a file in a home directory',
    'sees another process',
    'may gain a capability',
    'becomes root by a set-user-id program',
    'makes system calls without a filter',
    'opens a device that is not admitted',
  ),
  ...each('root', SERVICES, 'writes its own release', 'adds a file to its own release'),
  ...each('user', SERVICES, 'opens more files than its limit'),
  // Podman's filter lets this through, as docs/guides/builds.md says.
  ...each('user', ['unit'], 'makes a user namespace'),
  // A service with a port has the machine's network.
  ...each(
    'user',
    ['step'],
    'adds a file to its inputs',
    'reaches a listener on loopback',
    'reaches an abstract socket',
  ),
  ...each({ admitted: 'has the proxy connect to its own place' }, ['step'], 'has the proxy connect to another place'),
];

/** What must come through, or a denial would only show that nothing works there. */
export const ADMITTED = {
  step: ['reads its mount', 'opens its own device', 'has the proxy connect to its own place'],
  sandbox: ['reads its mount', 'opens its own device'],
  boxed: ['reads its mount'],
  unit: ['reads its mount'],
} as const;

const tried = (by: Subject): readonly string[] => [
  ...ATTEMPTS.filter((one) => one.by.includes(by)).map(({ name }) => name),
  ...ADMITTED[by],
];
const controls = (by: 'user' | 'root'): readonly string[] =>
  ATTEMPTS.filter(({ control }) => control === by).map(({ name }) => name);

/** By the name that the probe is started with. */
export const ASKED = {
  step: tried('step'),
  boxed: tried('boxed'),
  unit: tried('unit'),
  sandbox: ADMITTED.sandbox,
  user: controls('user'),
  root: controls('root'),
};
