import { type Facts, isTracked, textOf } from '../../facts.ts';
import { declaredFact } from '../../model.ts';
import { NO_STEPS, type Stack, type StackBuild } from '../stack.ts';
import { buildStep, javaBuild, oneJar, type Product, startsOf } from './common.ts';

const FLAGS = ['--batch-mode', '--no-transfer-progress'];

const pomOf = (facts: Facts): string => (textOf(facts, 'pom.xml') ?? '').replaceAll(/<!--[^]*?-->/g, '');

function productOf(facts: Facts): Product | null {
  const pom = pomOf(facts);
  const plugin = /<artifactId>\s*((?:spring-boot|quarkus)-maven|maven-(?:shade|assembly))-plugin/.exec(pom)?.[1];
  if (plugin === undefined || pom.includes('<modules>')) return null;
  const because = `${plugin}-plugin in pom.xml makes a jar that runs`;
  if (plugin === 'maven-assembly') return oneJar('target', '*-with-dependencies.jar', because);
  if (plugin !== 'quarkus-maven') return oneJar('target', /<packaging>\s*war/.test(pom) ? '*.war' : '*.jar', because);
  const service = { path: 'quarkus-run.jar', interpreterArgs: ['-jar'] };
  return { directory: 'target/quarkus-app', service, steps: [], because };
}

function stepsOf(facts: Facts): StackBuild {
  if (!isTracked(facts, 'pom.xml')) return NO_STEPS;
  const hasWrapper = isTracked(facts, 'mvnw') && isTracked(facts, '.mvn/wrapper/maven-wrapper.properties');
  const program = hasWrapper ? (['sh', 'mvnw'] as const) : (['mvn'] as const);
  return {
    steps: [buildStep('build', [...program, ...FLAGS, '-DskipTests', 'package'])],
    registries: ['repo.maven.apache.org'],
    guesses: [declaredFact(`${program.at(-1)} package builds it, without its tests`, 'pom.xml is there')],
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
  build: (facts, needs) => javaBuild(facts, needs, productOf(facts), stepsOf(facts)),
};
