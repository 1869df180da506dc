import { type Answer, answered, type CertificateAnswer, declined } from '@idunn/client';
import { pause } from '@idunn/kernel';
import { type CommonOptions, type Context, openContext, refuse, show } from '../context.ts';
import type { Environment } from '../edge/environment.ts';
import { EXIT } from '../exit.ts';
import { dateTimeOf } from '../render/format.ts';
import { printable, printJson, printLines } from '../render/print.ts';
import { renderRefusal } from '../render/refusal.ts';
import { styleOf } from '../render/style.ts';
import { issuedLine, renderCertificates } from './render.ts';
import { saveWildcard } from './wildcard.ts';

const LOOK_MS = 250;

/** `idunn certificate list [TARGET]`. */
export async function certificateList(
  environment: Environment,
  target: string | undefined,
  options: CommonOptions,
): Promise<number> {
  const opened = await openContext(environment, options);
  if (!opened.ok) return refuse(environment, options.json ?? false, opened.refusal);
  const { client, style } = opened.value;
  return show(opened.value, client.certificates(target), (value) => renderCertificates(value, style));
}

/** `idunn certificate renew NAME`. */
export async function certificateRenew(
  environment: Environment,
  name: string,
  options: CommonOptions & { readonly dns?: string; readonly agreeToTerms?: boolean },
): Promise<number> {
  const opened = await openContext(environment, options);
  if (!opened.ok) return refuse(environment, options.json ?? false, opened.refusal);
  const context = opened.value;
  const { dns, agreeToTerms } = options;
  if (dns === 'off') {
    const note = `Removed ${name} and its credentials. Each name that uses it orders its own certificate in time.`;
    return show(context, context.client.removeWildcard(name), () => [note]);
  }

  const begun = await (dns === undefined
    ? context.client.renewCertificate(name)
    : saveWildcard(context, name, dns, agreeToTerms));
  if (!begun.ok) return refuse(environment, context.json, begun.refusal);
  if (!context.json) environment.err.write(`Ordering a certificate for ${begun.value.name}…\n`);
  const ended = await afterOrder(context, begun.value, undefined, Number.POSITIVE_INFINITY);
  if (!ended.ok) return refuse(environment, context.json, ended.refusal);
  if (ended.value.failure !== null) {
    refuse(environment, context.json, ended.value.failure);
    return EXIT.failed;
  }
  if (context.json) printJson(environment, ended.value);
  else printLines(environment.out, [issuedLine(ended.value, context.style)]);
  return EXIT.done;
}

/**
 * After a deployment, waits until each of the target's names has a certificate from the fleet's authority, or its order
 * has failed. Returns the exit code. With `--json` it prints to standard error, so that the outcome stays the last
 * line.
 */
export async function awaitCertificates(context: Context, target: string, untilMs: number): Promise<number> {
  const { environment, client, json } = context;
  const listed = await client.certificates(target);
  // An older daemon has no certificate list.
  if (!listed.ok) return EXIT.done;
  const out = json ? environment.err : environment.out;
  const { directory, certificates } = listed.value;
  const authority = printable(directory ?? 'the authority');
  let exit: number = EXIT.done;
  for (const lacking of certificates.filter((certificate) => certificateProblem(certificate, directory) !== null)) {
    if (lacking.ordering) out.write(`Waiting for a certificate for ${lacking.name} from ${authority}…\n`);
    const ended = await afterOrder(context, lacking, target, untilMs);
    if (!ended.ok || ended.value.ordering) {
      environment.err.write(`No longer waiting; the order goes on. See: idunn certificate list ${target}\n`);
      return exit === EXIT.done ? EXIT.going : exit;
    }
    const { name, failure, nextOrderAt } = ended.value;
    const problem = certificateProblem(ended.value, directory);
    if (problem === null) printLines(out, [issuedLine(ended.value, styleOf(environment, out))]);
    else {
      const again = nextOrderAt === null ? '' : ` The next order is at ${dateTimeOf(nextOrderAt)}.`;
      const why = failure === null ? [] : renderRefusal(failure, styleOf(environment, environment.err));
      printLines(environment.err, [`${target} is deployed, but ${name} ${problem}.${again}`, ...why]);
      exit = EXIT.failed;
    }
  }
  return exit;
}

/**
 * What is wrong with a name's certificate, or `null`. A certificate from a former authority counts as wrong while its
 * replacement is pending or has failed, because it may be a test certificate that no client trusts.
 */
function certificateProblem(
  { valid, issued, ordering, failure }: CertificateAnswer,
  directory: string | null,
): string | null {
  if (!valid) return 'has no valid certificate';
  const from = issued?.directory ?? null;
  const isReplaced = from !== null && directory !== null && from !== directory && (ordering || failure !== null);
  return isReplaced ? `still has the certificate of ${printable(from)}` : null;
}

/** The name's status once its order has ended, or at `untilMs`. */
export async function afterOrder(
  { environment, client }: Context,
  first: CertificateAnswer,
  target: string | undefined,
  untilMs: number,
): Promise<Answer<CertificateAnswer>> {
  let certificate = first;
  while (certificate.ordering && environment.nowMs() < untilMs) {
    await pause(environment, LOOK_MS);
    const listed = await client.certificates(target);
    if (!listed.ok) return listed;
    const latest = listed.value.certificates.find(({ name }) => name === first.name);
    if (latest === undefined) {
      return declined(
        'certificate-unknown',
        `No running service asks for ${first.name} any more.`,
        'Run idunn status.',
      );
    }
    certificate = latest;
  }
  return answered(certificate);
}
