import { existsSync } from 'node:fs';
import type { ContainerGrant, DockerfileGrant } from '@idunn/config';
import { stagePaths } from '@idunn/release';
import { layerKeys } from '../dockerfile/layers.ts';
import type { RunnerOf } from '../runner/runner.ts';
import { runStep } from '../runner/step.ts';
import type { ContainerRunnerOptions } from './options.ts';
import { hasRecord } from './record.ts';

export interface ContainerRunner extends RunnerOf<ContainerGrant | DockerfileGrant> {
  /** Removes the containers that an earlier daemon left; they do not end with their daemon. */
  endLeftovers(): Promise<void>;
}

/**
 * Runs each step in its own container, from an image pinned by digest, with the same paths, user and network as a
 * sandbox. The engine's client is loaded with the first container.
 */
export function createContainerRunner(options: ContainerRunnerOptions): ContainerRunner {
  const open = async () => new (await import('./steps.ts')).StepContainers(options);
  let opened: ReturnType<typeof open> | null = null;
  const containers = () => (opened ??= open());
  const endLeftovers = async (): Promise<void> => (await containers()).removeLeftovers();
  return {
    endLeftovers,
    endAll: async (stage) => (hasRecord(stagePaths(options.stages, stage).root) ? endLeftovers() : undefined),
    forget: async (target) => (existsSync(layerKeys(options.stages)) ? (await containers()).forget(target) : undefined),
    run: async (request, signal, line) => runStep(options, await containers(), request, signal, line),
  };
}
