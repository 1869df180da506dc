import assert from 'node:assert/strict';
import { readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { makeFleet, type Ran, refusalOf } from './lib/fleet.ts';
import { addSecretService, digestOf, freshValue, piped, type SecretReport, spareOf } from './lib/secrets.ts';
import { until } from './lib/until.ts';

const done = ({ code, out, err }: Ran): string => {
  assert.equal(code, 0, out + err);
  return out + err;
};

test('secrets reach a program as it expects them, and are shown nowhere', async (t) => {
  const fleet = await makeFleet(t);
  await fleet.daemon();
  const service = await addSecretService(fleet, 'overlapping');
  const values = {
    variable: freshValue(),
    command: freshValue(),
    directory: freshValue(),
    slot: `${freshValue()}\nend\n`,
  };
  const token = freshValue();
  const keep = (file: string, value: string): Promise<void> => writeFile(file, value, { mode: 0o600 });
  await keep(service.sources.file, values.directory);
  await keep(service.sources.vault, values.command);
  const hasAll = (told: SecretReport | null): number => {
    const { pid = 0, ...digests } = told ?? {};
    assert.deepEqual(digests, Object.fromEntries(Object.entries(values).map(([way, value]) => [way, digestOf(value)])));
    return pid;
  };
  /** Kills the program once its spare is minted, after `change`; answers what its successor has. */
  const crash = async (change: () => Promise<unknown>): Promise<SecretReport | null> => {
    const pid = hasAll(await service.told());
    await spareOf(fleet);
    await change();
    process.kill(pid, 'SIGKILL');
    return until(service.told, (told) => told !== null && told.pid !== pid);
  };

  await t.test('every missing value is named before anything is built', async () => {
    const { code, outcome } = await fleet.up('teller');
    assert.equal(code, 3);
    assert.match(refusalOf(outcome).reason, /no stored value for tls\.key, DATABASE_URL, VAULT_TOKEN, NPM_TOKEN/);
  });

  await t.test('F30: as a variable, a file and a directory, to the program, its probe and its build', async () => {
    const file = join(fleet.work, 'saved on windows.env');
    const lines = [`DATABASE_URL="${values.variable}"`, `export NPM_TOKEN=${token}`, `VAULT_TOKEN=${freshValue()}`];
    await writeFile(file, `\uFEFF${lines.join('\r\n')}\r\n`);
    done(await fleet.idunn('secret', 'import', 'teller', file));
    done(await piped(fleet, values.slot, 'secret', 'set', 'teller', 'tls.key'));
    const said = done(await fleet.idunn('up', 'teller', '--json'));
    assert.match(said, /fetching with \[secret NPM_TOKEN\]/);
    assert.ok(!said.includes(token));
    hasAll(await service.told());
  });

  await t.test('a value that a command changed is taken by up without a commit', async () => {
    assert.equal((await fleet.up('teller')).outcome.outcome, 'unchanged');
    values.command = freshValue();
    await keep(service.sources.vault, values.command);
    assert.equal((await fleet.up('teller')).outcome.outcome, 'admitted');
    hasAll(await service.told());
  });

  await t.test(
    'I9: a restart gets a file’s new value, the stored one that it had, and the last one of a failing source',
    async () => {
      const told = await crash(async () => {
        values.directory = freshValue();
        done(await piped(fleet, `${freshValue()}\n`, 'secret', 'set', 'teller', 'DATABASE_URL'));
        await keep(service.sources.file, values.directory);
        await rm(service.sources.vault);
      });
      hasAll(told);
      assert.equal(refusalOf((await fleet.up('teller')).outcome).code, 'secret-command-failed');
      await keep(service.sources.vault, values.command);
    },
  );

  await t.test('rotate hands over, and is recorded; what a restart needs is not removed', async () => {
    values.variable = freshValue();
    done(await piped(fleet, values.variable, 'secret', 'rotate', 'teller', 'DATABASE_URL', '--reason', 'it leaked'));
    hasAll(await service.told());
    const history = await fleet.client.history({ subject: 'teller', limit: 1_000 });
    const newest = history.ok ? history.value.entries.find(({ kind }) => kind === 'secret.set') : undefined;
    assert.deepEqual(newest?.body, { name: 'DATABASE_URL', version: 3, reason: 'it leaked' });
    assert.match(done(await fleet.idunn('secret', 'list')), /DATABASE_URL +stored +3 +20\S+ +(user|login):/);
    const codes = [
      await fleet.client.removeSecret('teller', { name: 'VAULT_TOKEN' }),
      await fleet.client.setSecrets('teller', { secrets: [{ name: 'api-key', value: 'YQ==' }] }),
      await fleet.client.setSecrets('teller', { secrets: [{ name: 'TYPO', value: 'YQ==' }], existing: true }),
      await fleet.client.setSecrets('nobody', { secrets: [{ name: 'A', value: 'YQ==' }] }),
    ].map((answer) => (answer.ok ? 'ok' : answer.refusal.code));
    assert.deepEqual(codes, ['secret-in-use', 'secret-not-stored', 'secret-not-set', 'target-unknown']);
  });

  await t.test('F30: the last log stays redacted when the runtime directory is emptied', async () => {
    const old = values.variable;
    const before = await fleet.client.logs('teller', {});
    const log = join(fleet.work, 'logs/teller', `${before.ok ? before.value.activation : ''}.log`);
    done(await piped(fleet, freshValue(), 'secret', 'set', 'teller', 'DATABASE_URL'));
    done(await fleet.idunn('secret', 'rotate', '--key'));
    done(await fleet.idunn('hold', 'engage', 'teller', '--reason', 'a reboot'));
    await service.wipeRuntime();
    assert.ok((await readFile(log, 'utf8')).includes(old));
    await fleet.daemon();
    assert.match(done(await fleet.idunn('logs', 'teller')), /variable is \[secret DATABASE_URL\]/);
    done(await fleet.idunn('hold', 'clear', 'teller'));
    hasAll(await until(service.told, (told) => told !== null));
    await until(
      () => readFile(log, 'utf8'),
      (text) => !text.includes(old),
    );
  });
});
