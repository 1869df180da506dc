import { type Facts, firstTracked, isTracked, textOf } from '../../facts.ts';
import { uncached } from '../../guess/install-cache.ts';
import type { Stack } from '../stack.ts';
import { buildStep, javaBuild, oneJar, type Product, startsOf } from './common.ts';

const MANIFESTS = ['build.gradle', 'build.gradle.kts'];

const scriptOf = (facts: Facts, name: string): string =>
  (textOf(facts, `${name}.gradle`) ?? textOf(facts, `${name}.gradle.kts`) ?? '').replaceAll(/^\s*\/\/.*/gm, '');
const nameOf = (facts: Facts): string =>
  /rootProject\.name\s*=\s*["']([^"']+)/.exec(scriptOf(facts, 'settings'))?.[1] ?? '';

/** The task that makes something that runs, and what it makes. */
function productOf(facts: Facts): (Product & { readonly task: string }) | null {
  const script = scriptOf(facts, 'build');
  const by = (task: string): string => `the task ${task} of Gradle makes a program that runs`;
  if (/["']org\.springframework\.boot["']|plugins\.spring\.?boot/i.test(script))
    return { ...oneJar('build/libs', '*.jar', by('bootJar')), task: 'bootJar' };
  if (/\.shadow["']/.test(script)) return { ...oneJar('build/libs', '*-all.jar', by('shadowJar')), task: 'shadowJar' };
  const module = /\bmainClass(?:Name)?\s*(?:=|\.set\()\s*["']([\w.]+)["']/.exec(script)?.[1];
  const name = nameOf(facts);
  if (module === undefined || name === '') return null;
  const service = { path: `bin/${name}`, interpreterArgs: ['-cp', 'lib/*'], module };
  return { directory: `build/install/${name}`, service, steps: [], because: by('installDist'), task: 'installDist' };
}

export const gradle: Stack = {
  language: 'java',
  manifests: MANIFESTS,
  reads: /^settings\.gradle(?:\.kts)?$/,
  programs: ['java', 'gradle', 'find'],
  isUsed: (facts) => firstTracked(facts, MANIFESTS) !== null && !isTracked(facts, 'pom.xml'),
  nameOf,
  starts: (facts) => startsOf(productOf(facts)),
  build(facts, needs) {
    const product = productOf(facts);
    const hasWrapper = isTracked(facts, 'gradlew') && isTracked(facts, 'gradle/wrapper/gradle-wrapper.jar');
    const program = hasWrapper ? (['sh', 'gradlew'] as const) : (['gradle'] as const);
    const task = product?.task ?? 'assemble';
    return javaBuild(facts, needs, product, {
      // Java takes its home from the user's account and not from HOME, so the build names where the downloads go.
      steps: [buildStep('build', [...program, '--no-daemon', '--gradle-user-home', '.gradle-home', task])],
      registries: [
        'repo.maven.apache.org',
        'plugins.gradle.org',
        'plugins-artifacts.gradle.org',
        'services.gradle.org',
      ],
      guesses: [
        { what: `${program.at(-1)} ${task} builds it`, because: `${firstTracked(facts, MANIFESTS)} is there` },
        uncached('Gradle has no task that only downloads them').guess,
      ],
      doubts: [],
    });
  },
};
