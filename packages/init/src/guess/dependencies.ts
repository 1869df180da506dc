import type { Facts } from '../facts.ts';
import { needed, requirementFiles } from '../stacks/python/requirements.ts';
import { manifestOf } from './manifest.ts';

/** A package that the program needs, and the manifest that names it. */
export interface NamedPackage {
  readonly name: string;
  readonly where: string;
}

const GRADLE = /^\s*(?:implementation|runtimeOnly|api)\b[^"'\n]*["'][\w.-]+:([\w.-]+)/gm;
/** For each manifest: its path, the parts that do not apply in production, and the pattern of a package name. */
const MANIFESTS: readonly (readonly [path: RegExp, ignored: RegExp, names: RegExp])[] = [
  [
    /^Gemfile$/,
    /^group\b(?![^\n]*production)[^]*?^end\b|^.*\bgroups?:(?!.*production).*$/gm,
    /^\s*gem\s*\(?["']([\w.-]+)/gm,
  ],
  [/^go\.mod$/, /^module\b.*/gm, /^(?:require)?[ \t]+([\w.-]+\.\w+\/\S+) v/gm],
  [
    /^(?:[\w-]+\/){0,2}pom\.xml$/,
    /<!--[^]*?-->|<dependency>(?:(?!<\/dependency>)[^])*<scope>test<[^]*?<\/dependency>/g,
    /<dependency>[^]*?<artifactId>\s*([\w.-]+)/g,
  ],
  [/^(?:[\w-]+\/){0,2}build\.gradle(?:\.kts)?$/, /\/\*[^]*?\*\//g, GRADLE],
  [/^gradle\/libs\.versions\.toml$/, /^#.*/gm, /(?:["'][\w.-]+:|\bname\s*=\s*["'])([a-z][\w.-]*)/g],
  [/^Cargo\.toml$/, /^\[(?![^\]\n]*(?<![\w-])dependencies\]).*\n(?:(?!\[).*\n?)*/gm, /^([\w-]+)(?:\.\w+)?\s*=/gm],
];

/** The production dependencies in the manifests of all languages. */
export function dependenciesOf(facts: Facts): readonly NamedPackage[] {
  const inFile = (where: string, names: readonly string[]): NamedPackage[] => names.map((name) => ({ name, where }));
  return [
    ...inFile('package.json', Object.keys(manifestOf(facts)?.dependencies ?? {})),
    ...inFile(requirementFiles(facts)[0]?.path ?? 'pyproject.toml', needed(facts)),
    ...MANIFESTS.flatMap(([paths, ignored, names]) =>
      facts.texts
        .filter(({ path }) => paths.test(path))
        .flatMap(({ path, text }) => {
          const matches = text.replaceAll('\r', '').replaceAll(ignored, '').matchAll(names);
          return [...matches].map(([, name = '']) => ({ name, where: path }));
        }),
    ),
  ];
}

export const findDependency = (facts: Facts, name: RegExp): NamedPackage | null =>
  dependenciesOf(facts).find((one) => name.test(one.name)) ?? null;

export function dependencySign(facts: Facts, names: RegExp): string | null {
  const found = findDependency(facts, names);
  return found && `${found.where} needs ${found.name}`;
}
