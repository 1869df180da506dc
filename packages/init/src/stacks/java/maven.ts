import { CHORES, type Facts, isTracked, textOf } from '../../facts.ts';
import { declaredFact } from '../../model.ts';
import { buildStep, NO_STEPS, type Stack, type StackBuild } from '../stack.ts';
import { javaBuild, oneJar, type Product, startsOf } from './common.ts';

const FLAGS = ['--batch-mode', '--no-transfer-progress'];

const pomOf = (facts: Facts, module = ''): string =>
  (textOf(facts, `${module}pom.xml`) ?? '').replaceAll(/<!--[^]*?-->|<pluginManagement>[^]*?<\/pluginManagement>/g, '');

/**
 * The module that builds a runnable jar, with a final slash. Empty for a project without modules, and `null` if no
 * single module can be chosen.
 */
export function mavenModule(facts: Facts): string | null {
  const modulesBelow = (parent: string): string[] =>
    [...pomOf(facts, parent).matchAll(/<module>\s*(\w[\w.-]*(?:\/\w[\w.-]*)*)/g)].flatMap(([, name]) => [
      `${parent}${name}/`,
      ...modulesBelow(`${parent}${name}/`),
    ]);
  const runnable = ['', ...modulesBelow('')].filter(
    (module) => !CHORES.test(module) && productOf(facts, module) !== null,
  );
  // Among several runnable modules, only those that are named like a server count.
  const servers =
    runnable.length > 1 ? runnable.filter((module) => /(?:server|web|app|api|boot)\w*\/$/.test(module)) : runnable;
  return servers.length === 1 ? (servers[0] ?? null) : null;
}

function productOf(facts: Facts, module = mavenModule(facts)): Product | null {
  const pom = module === null ? '' : pomOf(facts, module);
  const plugin = /<artifactId>\s*((?:spring-boot|quarkus)-maven|maven-(?:shade|assembly))-plugin/.exec(pom)?.[1];
  if (plugin === undefined || pom.includes('<modules>')) return null;
  const [target, because] = [`${module}target`, `${plugin}-plugin in ${module}pom.xml makes a jar that runs`];
  if (plugin === 'maven-assembly') return oneJar(target, '*-with-dependencies.jar', because);
  if (plugin !== 'quarkus-maven') return oneJar(target, /<packaging>\s*war/.test(pom) ? '*.war' : '*.jar', because);
  const service = { path: 'quarkus-run.jar', interpreterArgs: ['-jar'] };
  return { directory: `${target}/quarkus-app`, service, steps: [], because };
}

/** The wrapper is not used: it downloads Maven itself, from a host that the repository chooses. */
function stepsOf(facts: Facts, tests: boolean): StackBuild {
  if (!isTracked(facts, 'pom.xml')) return NO_STEPS;
  const module = mavenModule(facts);
  const moduleFlags = module ? ['--projects', module.slice(0, -1), '--also-make'] : [];
  return {
    steps: [buildStep('build', ['mvn', ...FLAGS, ...moduleFlags, ...(tests ? [] : ['-DskipTests']), 'package'])],
    registries: ['repo.maven.apache.org'],
    guesses: [declaredFact('mvn package builds it', 'pom.xml is there')],
    doubts: [],
  };
}

export const maven: Stack = {
  language: 'java',
  manifests: ['pom.xml'],
  programs: ['java', 'mvn', 'find'],
  isUsed: (facts) => isTracked(facts, 'pom.xml'),
  nameOf: (facts) =>
    /<artifactId>([^<$]+)</.exec(pomOf(facts).replace(/<parent>[^]*?<\/parent>/, ''))?.[1]?.trim() ?? '',
  starts: (facts) => startsOf(productOf(facts)),
  build: (facts, needs) => javaBuild(facts, needs, productOf(facts), stepsOf(facts, needs.tests)),
};
