import type { AnyPlan, Feature, HostFacts, HostQuestions, SealedRelease } from '@idunn/config';
import type { Digest, Outcome, Refusal } from '@idunn/kernel';
import type { CommitReader } from './project-port.ts';
import type { ToolProvider } from './tool-port.ts';

/** Inspects the machine for planning. It changes nothing. */
export interface HostPort {
  look(questions: HostQuestions): Promise<HostFacts>;
}

/** What planning needs from a machine with an agent. Each call throws while that machine is silent. */
export interface OtherMachine extends Partial<ToolProvider> {
  readonly host: HostPort;
  /** Whether the machine can hold a program back until it has the lease, as its agent last reported. */
  canGate(): boolean;
  /** Returns a refusal if any of the features needs a newer agent, and otherwise `null`. It does not call the agent. */
  whyTooOld?(features: readonly Feature[]): Refusal | null;
  /** Refused if this agent cannot read Compose projects. It does not call the agent. */
  projects?(): Outcome<CommitReader>;
  installed(release: Digest): Promise<Outcome<SealedRelease>>;
  /** Whether the agent understands the whole plan, and the machine's owner grants all of it. */
  accepts(plan: AnyPlan): Promise<Outcome<'accepted'>>;
}
