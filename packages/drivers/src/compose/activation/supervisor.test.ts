import assert from 'node:assert/strict';
import { mkdirSync, mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { SAMPLE_BUILD } from '@idunn/authority/testing';
import { activationFiles } from '../../runtime/activations/activation-directory.ts';
import type { StartRequest } from '../../runtime/supervisor/port.ts';
import type { ActivationContext } from './context.ts';
import { type ActivationNote, ActivationNotes, storedNote } from './notes.ts';
import { createProjectSupervisor } from './supervisor.ts';

const ACTIVATION = 'act-7d0c1f5a92b34e68a1c05be3f4d29a70';
const CURRENT = { name: 'password', storedFor: 'shop' };
const PREVIOUS = { ...CURRENT, storedAs: 'password@1' };

const CASES = [
  ['an activation that was minted ahead', 'minted', 'gated'],
  ['an activation that is about to get its lease back', 'leaving', 'leaving'],
] as const;

for (const [name, phase, phaseAfter] of CASES) {
  test(`${name} gets the values that its start names`, async () => {
    using runtime = mkdtempDisposableSync(join(tmpdir(), 'idunn-notes-'));
    mkdirSync(activationFiles(runtime.path, ACTIVATION).own, { recursive: true });
    const launchWith = (secret: typeof CURRENT) => ({ ...SAMPLE_BUILD.plan.launch, secrets: [secret] });
    const notes = new ActivationNotes(runtime.path);
    const note = { activation: ACTIVATION, target: 'shop', release: SAMPLE_BUILD.plan.bindingDigest, phase };
    await notes.create({ ...note, launch: launchWith(CURRENT) } as unknown as ActivationNote);

    const supervisor = createProjectSupervisor({ notes, compose: { clock: { bootId: 'boot' } } } as ActivationContext);
    const request = { activation: { activation: ACTIVATION }, launch: launchWith(PREVIOUS) };
    assert.ok((await supervisor.start(request as unknown as StartRequest)).ok);
    const stored = storedNote(runtime.path, ACTIVATION);
    assert.deepEqual([stored?.phase, stored?.launch.secrets], [phaseAfter, [PREVIOUS]]);
  });
}
