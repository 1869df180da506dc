// Sends a Compose project's data to another machine of the fleet: first while it serves, and then the last changes.
import { createHmac } from 'node:crypto';
import type * as Compose from '@idunn/drivers/compose';
import type { MovedData } from '@idunn/drivers/compose';
import {
  type Digest,
  messageOf,
  type Outcome,
  ok,
  openBox,
  refusal,
  refused,
  type SealedBox,
  sealBox,
} from '@idunn/kernel';
import { fileChunks } from '@idunn/kernel/helper';
import type { HostOptions } from '../options.ts';

type Bytes = AsyncIterable<Uint8Array>;

/** Every call is safe to repeat. The blocks are encrypted with a key that only the two machines get. */
export interface ChangesPort {
  /** On the old machine: the images of a release, by service, as a backup would name them. */
  images(target: string, release: Digest): Promise<Outcome<Readonly<Record<string, string>>>>;
  /** Makes a backup of the stopped project without packing it, and returns its path. */
  snapshot(order: Compose.StoppedSnapshot, signal: AbortSignal): Promise<Outcome<string>>;
  /** `recipient` is the new machine's public key. */
  cut(
    order: Compose.DataCutOrder & { readonly recipient: string },
    signal: AbortSignal,
  ): Promise<Outcome<Compose.CutData & { readonly box: SealedBox }>>;
  read(data: MovedData, fileName: string): AsyncGenerator<Uint8Array>;
  /** On the new machine. */
  received(data: MovedData, signal: AbortSignal): Promise<Outcome<Compose.ReceivedData>>;
  write(data: MovedData, fileName: string, bytes: Bytes): Promise<Outcome<'kept'>>;
  apply(
    order: Compose.ApplyOrder & { readonly box: SealedBox },
    signal: AbortSignal,
  ): Promise<Outcome<Compose.ReceivedData>>;
  /** On either machine: deletes what the move has left there. */
  end(data: MovedData): Promise<Outcome<'ended'>>;
}

type Loaded = Readonly<{ driver: typeof Compose; context: Compose.ComposeContext; store: Compose.ProjectStore }>;

export function changesPort(
  { key, machine, timers }: Pick<HostOptions, 'key' | 'machine' | 'timers'>,
  load: () => Promise<Loaded>,
): ChangesPort {
  const { privateKey } = key.signingKey;
  let receiver: Compose.ProjectReceiver | undefined;

  async function attempt<T>(
    target: string,
    work: (loaded: Loaded & { readonly receiver: Compose.ProjectReceiver }) => Promise<Outcome<T>>,
  ): Promise<Outcome<T>> {
    try {
      const loaded = await load();
      receiver ??= new loaded.driver.ProjectReceiver(timers);
      return await work({ ...loaded, receiver });
    } catch (error) {
      const reason = `On ${machine}, the data of ${target} could not be moved: ${messageOf(error)}.`;
      return refused(refusal('backup-failed', reason, { remedy: 'Remove the cause, and move it again.' }));
    }
  }

  /** It is derived, so that a restarted daemon or agent goes on with the same one. */
  const keyOf = ({ target, series }: MovedData): string =>
    createHmac('sha256', privateKey.export({ format: 'der', type: 'pkcs8' }))
      .update(`idunn move ${target} ${series}`)
      .digest('base64');

  return {
    images: (target, release) =>
      attempt(target, async ({ driver, context }) => {
        const images = Object.entries((await driver.readImageList(context, release)) ?? {});
        return ok(Object.fromEntries(images.map(([service, { id, pulledAs }]) => [service, pulledAs ?? id])));
      }),
    snapshot: (order, signal) =>
      attempt(order.target, ({ driver, store }) => driver.snapshotStopped(store, order, signal)),
    cut: ({ recipient, ...order }, signal) =>
      attempt(order.target, async ({ driver, store }) => {
        const cut = await driver.cutData(store, order, keyOf(order), signal);
        return cut.ok ? ok({ ...cut.value, box: sealBox(recipient, keyOf(order)) }) : cut;
      }),
    async *read(data, fileName) {
      yield* fileChunks((await load()).driver.outgoingFile(data, fileName));
    },
    received: (data, signal) => attempt(data.target, async (one) => ok(await one.receiver.received(data, signal))),
    write: (data, ...file) => attempt(data.target, (one) => one.receiver.write(data, ...file).then(() => ok('kept'))),
    apply: ({ box, ...order }, signal) =>
      attempt(order.target, async (one) => {
        const opened = openBox(key.record.publicKey, privateKey, box);
        if (opened === null) throw new Error('its key is for another machine');
        return ok(await one.receiver.apply(order, opened, signal));
      }),
    end: (data) =>
      attempt(data.target, async (one) => {
        await Promise.all([one.receiver.end(data), one.driver.endSending(one.store, data)]);
        return ok('ended');
      }),
  };
}
