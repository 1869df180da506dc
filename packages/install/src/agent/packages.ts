import type { MissingGrants } from '@idunn/client';

/** Debian's packages for the programs that `init` and `add` write into bindings. A daemon can request only these. */
const BY_PROGRAM: ReadonlyMap<string, readonly string[]> = new Map(
  Object.entries({
    python3: ['python3', 'python3-venv', 'python3-pip'],
    node: ['nodejs'],
    npm: ['npm'],
    npx: ['npm'],
    ruby: ['ruby'],
    bundle: ['ruby-bundler'],
    php: ['php-cli'],
    composer: ['composer'],
    perl: ['perl'],
    java: ['default-jdk-headless'],
    javac: ['default-jdk-headless'],
    mvn: ['maven'],
    go: ['golang-go'],
    cargo: ['cargo'],
    hugo: ['hugo'],
    make: ['make'],
    mariadbd: ['mariadb-server', 'tzdata'],
  }),
);

/**
 * The packages for a program's path, which may have a version, as in /usr/bin/python3.13. Empty for a path outside the
 * system's bin and sbin directories.
 */
export const packagesOfProgram = (path: string): readonly string[] =>
  BY_PROGRAM.get(/^\/(?:usr\/)?s?bin\/(python3|[a-z]+)[\d.]*$/.exec(path)?.[1] ?? '') ?? [];

export const needsDocker = (powers: readonly string[]): boolean =>
  powers.includes('compose') || powers.includes('containers');

/** What the machine may have to install, for the owner to read before they agree. */
export const packagesFor = ({ powers, programs }: Pick<MissingGrants, 'powers' | 'programs'>): readonly string[] => [
  ...(needsDocker(powers) ? ['Docker'] : []),
  ...new Set(programs.flatMap(packagesOfProgram)),
];
