import { posix } from 'node:path';
import { type Facts, isTracked, textOf } from '../facts.ts';
import { START_DEFAULTS } from '../guess/started.ts';
import { declaredFact } from '../model.ts';
import { buildStep, type Stack, unlocked } from './stack.ts';

/** `cargo install` puts only the binary here, which keeps gigabytes of object files out of the release. */
const INSTALLED = 'out/bin';

const nameIn = (table: string): string | undefined => /^\s*name\s*=\s*["']([^"']+)["']/m.exec(table)?.[1];
const cargoTables = (facts: Facts, header: string): string[] =>
  (textOf(facts, 'Cargo.toml') ?? '').split(/^(?=\[)/m).filter((table) => table.startsWith(header));
const packageName = (facts: Facts): string => nameIn(cargoTables(facts, '[package]')[0] ?? '') ?? '';

/** The package's binaries. The default of `cargo run` comes first. */
function binaryNames(facts: Facts): readonly string[] {
  const preferred = /^\s*default-run\s*=\s*["']([^"']+)["']/m.exec(textOf(facts, 'Cargo.toml') ?? '')?.[1];
  const tables = cargoTables(facts, '[[bin]]');
  const hasMain = isTracked(facts, 'src/main.rs') && !tables.some((table) => table.includes('src/main.rs'));
  const files = facts.tracked.flatMap((path) => /^src\/bin\/([^/]+?)(?:\/main)?\.rs$/.exec(path)?.[1] ?? []);
  const all = [preferred, hasMain ? packageName(facts) : '', ...tables.map(nameIn), ...files];
  return [...new Set(all.flatMap((name) => name || []))];
}

export const cargo: Stack = {
  language: 'rust',
  manifests: ['Cargo.toml'],
  programs: ['cargo'],
  isUsed: (facts) => isTracked(facts, 'Cargo.toml'),
  nameOf: packageName,
  starts(facts) {
    const [first, ...others] = binaryNames(facts);
    if (first === undefined) return [];
    const several = {
      what: `there are several programs: ${[first, ...others].join(', ')}`,
      remedy: 'If another one serves, name it: idunn init -- cargo run --bin NAME.',
    };
    return [
      { argv: ['cargo', 'run'], because: `Cargo.toml builds ${first}`, doubts: others.length > 0 ? [several] : [] },
    ];
  },
  resolve(facts, [program = '', ...rest]) {
    const binaries = binaryNames(facts);
    const isCargoRun = program === 'cargo' && rest[0] === 'run';
    const chosen = rest.includes('--bin') ? rest[rest.indexOf('--bin') + 1] : binaries[0];
    const name = binaries.find((one) => one === (isCargoRun ? chosen : posix.basename(program)));
    if (name === undefined || isTracked(facts, posix.normalize(program))) return null;
    const args = isCargoRun ? (rest.includes('--') ? rest.slice(rest.indexOf('--') + 1) : []) : rest;
    const service = { artifact: 'app', path: `${INSTALLED}/${name}`, interpreter: null };
    return { ...START_DEFAULTS, service, args, language: 'rust' };
  },
  build(facts) {
    const isLocked = isTracked(facts, 'Cargo.lock');
    const argv = ['cargo', 'install', ...(isLocked ? ['--locked'] : []), '--path', '.', '--root', 'out'] as const;
    return {
      steps: [buildStep('build', argv), buildStep('prune', ['cargo', 'clean'])],
      programDirectories: [INSTALLED],
      registries: ['index.crates.io', 'static.crates.io'],
      guesses: [declaredFact(`${argv.join(' ')} builds it`, 'Cargo.toml is there')],
      doubts: isLocked ? [] : [unlocked('Cargo.lock', 'cargo generate-lockfile')],
    };
  },
};
