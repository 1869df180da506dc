import { type Facts, textOf } from '../facts.ts';
import { needed, requirementFiles } from '../stacks/python/requirements.ts';
import { manifestOf } from './manifest.ts';

/** A package that the program needs, and the manifest that names it. */
export interface NamedPackage {
  readonly name: string;
  readonly where: string;
}

const GRADLE = /^\s*(?:implementation|runtimeOnly|api)\b[^"'\n]*["'][\w.-]+:([\w.-]+)/gm;
/** Each manifest, what in it does not count in production, and how it names a package. */
const MANIFESTS: readonly (readonly [path: string, ignored: RegExp, names: RegExp])[] = [
  [
    'Gemfile',
    /^group\b(?![^\n]*production)[^]*?^end\b|^.*\bgroups?:(?!.*production).*$/gm,
    /^\s*gem\s*\(?["']([\w.-]+)/gm,
  ],
  ['go.mod', /^module\b.*/gm, /^(?:require)?[ \t]+([\w.-]+\.\w+\/\S+) v/gm],
  [
    'pom.xml',
    /<!--[^]*?-->|<dependency>(?:(?!<\/dependency>)[^])*<scope>test<[^]*?<\/dependency>/g,
    /<dependency>[^]*?<artifactId>\s*([\w.-]+)/g,
  ],
  ['build.gradle', /\/\*[^]*?\*\//g, GRADLE],
  ['build.gradle.kts', /\/\*[^]*?\*\//g, GRADLE],
  ['Cargo.toml', /^\[(?![^\]\n]*(?<![\w-])dependencies\]).*\n(?:(?!\[).*\n?)*/gm, /^([\w-]+)(?:\.\w+)?\s*=/gm],
];

/** What the manifests of all languages name for production. */
export function dependenciesOf(facts: Facts): readonly NamedPackage[] {
  const inFile = (where: string, names: readonly string[]): NamedPackage[] => names.map((name) => ({ name, where }));
  return [
    ...inFile('package.json', Object.keys(manifestOf(facts)?.dependencies ?? {})),
    ...inFile(requirementFiles(facts)[0]?.path ?? 'pyproject.toml', needed(facts)),
    ...MANIFESTS.flatMap(([path, ignored, names]) => {
      const text = (textOf(facts, path) ?? '').replaceAll('\r', '').replaceAll(ignored, '');
      return inFile(
        path,
        [...text.matchAll(names)].map(([, name = '']) => name),
      );
    }),
  ];
}

export const findDependency = (facts: Facts, name: RegExp): NamedPackage | null =>
  dependenciesOf(facts).find((one) => name.test(one.name)) ?? null;
