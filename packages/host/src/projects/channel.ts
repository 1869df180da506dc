// Attends the activations of Compose projects. The daemon signs their presence, so no key enters a container.
import { bad, good, type ProbeResult, probeAddress, type SetFinding } from '@idunn/attendant/sets';
import type { HealthContract } from '@idunn/config';
import type { NotedAddress, ProjectDriver, ProjectHandle } from '@idunn/drivers/compose';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { HostOptions } from '../options.ts';
import { type Attendance, createSignedChannel, type SignedChannel } from '../runtime/signed-channel.ts';

/** How often a starting project's status is reported. The start itself probes much more often. */
const STARTING_MS = 1_000;

export async function probeWebsite(health: HealthContract, website: NotedAddress): Promise<ProbeResult> {
  if (health.kind !== 'attended') throw new TypeError('a project needs a probe');
  const { probe, timeoutMs } = health;
  if (probe.kind === 'tcp') return probeAddress(probe, website, timeoutMs);
  if (probe.kind !== 'http') return good('its container runs');
  // Many programs answer only to host names that they know, so the probe sends `localhost` instead of the container's
  // address.
  return probeAddress({ ...probe, headers: { host: 'localhost', ...probe.headers } }, website, timeoutMs);
}

export function openProjectChannel(driver: ProjectDriver, host: HostOptions): SignedChannel {
  const { notes } = driver;
  const { clock } = host;
  const sinceMs = clock.monotonicMs();

  /** Reports a project's health according to its phase. `null` means that there is nothing to report now. */
  async function look({ activation }: ProjectHandle, hasPassed: boolean): Promise<SetFinding | null> {
    const note = notes.of(activation);
    switch (note?.phase) {
      case 'gated':
        if (note.canary?.failure !== undefined) return { ...bad(note.canary.failure), isVerdict: true, isFinal: true };
        return bad('it waits for its grant');
      case 'starting':
        // This activation ran before, and has got its lease back. Its website is healthy, but it is not active until
        // its other containers are up, so there is nothing to report yet.
        if (note.running !== undefined) return null;
        return { ...bad(driver.awaited(activation) ?? 'its containers are being created'), againMs: STARTING_MS };
      case 'failed':
        return { ...bad(note.failure ?? 'it has failed'), isVerdict: true, isFinal: true };
      case 'stopping':
        if (driver.isBeingStopped(activation)) return null;
        return { ...bad('its stop was interrupted'), isVerdict: true, isFinal: true };
      case 'leaving':
      case 'running': {
        const { health, running } = note;
        const againMs = health.kind === 'attended' ? health.intervalMs : STARTING_MS;
        // The probe has just passed at the end of the start, so the first report does not repeat it.
        if (!hasPassed) return { ...good('its containers are up'), isVerdict: true, againMs };
        if (!running?.website) return good('its containers run');
        const result = await probeWebsite(health, running.website);
        // Discard the result if the phase changed or a stop began during the probe.
        const isCurrent = notes.of(activation)?.phase === note.phase && !driver.isBeingStopped(activation);
        return isCurrent ? { ...result, againMs } : null;
      }
      default:
        return null;
    }
  }

  async function attendance(handle: ProjectHandle): Promise<Outcome<Attendance>> {
    const note = notes.of(handle.activation);
    if (note === null) return refused(refusal('channel-closed', `Activation ${handle.activation} is retired.`));
    return ok({
      hasPassed: note.running !== undefined,
      epoch: note.epoch ?? null,
      look: (hasPassed) => look(handle, hasPassed),
      // There is nothing to record: the note has had `running` since the start ended.
      passed: async () => {},
    });
  }

  const channel = createSignedChannel(host, {
    part: 'compose',
    machine: host.machine,
    driver,
    attendance,
    grant: ({ activation }, epoch, overlaps) => driver.grant(activation, epoch, overlaps),
    listened: () => ({ sinceMs, untilMs: clock.monotonicMs() }),
  });
  notes.onChange(({ activation }) => channel.wake(activation));
  return channel;
}
