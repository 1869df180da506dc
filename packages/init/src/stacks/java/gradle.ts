import { CHORES, type Facts, firstTracked, isTracked, textOf } from '../../facts.ts';
import { declaredFact } from '../../model.ts';
import { buildStep, type Stack } from '../stack.ts';
import { javaBuild, oneJar, type Product, startsOf } from './common.ts';

const MANIFESTS = ['build.gradle', 'build.gradle.kts', 'settings.gradle', 'settings.gradle.kts'];
/** The build script of the root project, or of a subproject such as the `app` that `gradle init` makes. */
const SCRIPT = /^((?:[\w-]+\/)*)build\.gradle(?:\.kts)?$/;

const nameOf = (facts: Facts): string =>
  /^\s*rootProject\.name\s*=\s*["']([^"']+)/m.exec(
    textOf(facts, 'settings.gradle') ?? textOf(facts, 'settings.gradle.kts') ?? '',
  )?.[1] ?? '';

type GradleProduct = Product & { readonly task: string; readonly project: string };

/** Finds the project's task that builds something runnable, and that task's output. */
function productOfProject(project: string, name: string, script: string): GradleProduct | null {
  const reasonFor = (task: string): string => `the task ${task} of Gradle makes a program that runs`;
  const inProject = (task: string) => ({ project, task: `${project.replaceAll('/', ':')}${task}` });
  const libraries = `${project}build/libs`;
  if (/["']org\.springframework\.boot["']|plugins\.spring\.?boot/i.test(script))
    return { ...oneJar(libraries, '*.jar', reasonFor('bootJar')), ...inProject('bootJar') };
  if (/\.shadow["']/.test(script))
    return { ...oneJar(libraries, '*-all.jar', reasonFor('shadowJar')), ...inProject('shadowJar') };
  const module = /\bmainClass(?:Name)?\s*(?:=|\.set\()\s*["']([\w.]+)["']/.exec(script)?.[1];
  if (module === undefined || name === '') return null;
  const service = { path: `bin/${name}`, interpreterArgs: ['-cp', 'lib/*'], module };
  const directory = `${project}build/install/${name}`;
  return { directory, service, steps: [], because: reasonFor('installDist'), ...inProject('installDist') };
}

/** The product of the root project, else that of the only subproject that has one. */
export function gradleProduct(facts: Facts): GradleProduct | null {
  const products = facts.texts.flatMap(({ path, text }) => {
    const project = SCRIPT.exec(path)?.[1];
    if (project === undefined || CHORES.test(project) || /^build(?:Src|-logic)/.test(project)) return [];
    const script = text.replaceAll(/^\s*\/\/.*|^.*\bapply[ (]false.*/gm, '');
    return productOfProject(project, project.split('/').at(-2) ?? nameOf(facts), script) ?? [];
  });
  return products.find(({ project }) => project === '') ?? (products.length === 1 ? (products[0] ?? null) : null);
}

export const gradle: Stack = {
  language: 'java',
  manifests: MANIFESTS,
  reads: /(?:^|\/)gradle\/(?:libs\.versions\.toml|wrapper\/gradle-wrapper\.properties)$/,
  programs: ['java', 'gradle', 'find'],
  isUsed: (facts) => firstTracked(facts, MANIFESTS) !== null && !isTracked(facts, 'pom.xml'),
  nameOf,
  starts: (facts) => startsOf(gradleProduct(facts)),
  build(facts, needs) {
    const product = gradleProduct(facts);
    const task = product?.task ?? 'assemble';
    return javaBuild(facts, needs, product, {
      steps: [buildStep('build', ['gradle', '--no-daemon', task, ...(needs.tests ? ['test'] : [])])],
      registries: ['repo.maven.apache.org', 'plugins.gradle.org', 'plugins-artifacts.gradle.org'],
      guesses: [declaredFact(`gradle ${task} builds it`, `${firstTracked(facts, MANIFESTS)} is there`)],
      doubts: [],
    });
  },
};
