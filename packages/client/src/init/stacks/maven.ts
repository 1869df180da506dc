import { type Facts, firstTracked, textOf } from '../facts.ts';
import { javaSteps } from '../guess/java-steps.ts';
import type { Stack } from './stack.ts';

const MANIFESTS = ['pom.xml', 'build.gradle', 'build.gradle.kts'];

const projectOf = (facts: Facts): string => (textOf(facts, 'pom.xml') ?? '').replace(/<parent>[^]*?<\/parent>/, '');
const said = (facts: Facts, name: string): string =>
  new RegExp(`<${name}>([^<$]+)</${name}>`).exec(projectOf(facts))?.[1]?.trim() ?? '';

export const maven: Stack = {
  language: 'java',
  manifests: MANIFESTS,
  programs: ['java', 'mvn', 'gradle'],
  isUsed: (facts) => firstTracked(facts, MANIFESTS) !== null,
  nameOf: (facts) => said(facts, 'artifactId'),
  starts(facts) {
    const runs = /<artifactId>(?:spring-boot-maven-plugin|maven-shade-plugin|quarkus-maven-plugin)</;
    const name = said(facts, 'artifactId');
    if (!runs.test(projectOf(facts)) || name === '') return [];
    const jar = `target/${said(facts, 'finalName') || `${name}-${said(facts, 'version')}`}.jar`;
    return [{ argv: ['java', '-jar', jar], because: 'pom.xml makes a jar that runs' }];
  },
  build: (facts, { commands: [{ service }] }) => javaSteps(facts, (service.becomes ?? service).path),
};
