// Asks the Lambda function of aws/region.yml to resize the group, so that no instance needs that right.
import { type AwsOptions, postToAws } from './aws-query.ts';

/** The group's tag that names the function. */
export const SCALER_TAG = 'idunn:scaler';

/** `size` is the desired capacity that the caller saw. The function refuses another, so a repeat changes nothing. */
export type ScalerRequest = { readonly size: number } & (
  | { readonly action: 'grow' }
  | { readonly action: 'shrink'; readonly instance: string }
);

/** Returns `null` once the function has resized the group, and otherwise a sentence without its full stop. */
export async function askScaler(
  options: AwsOptions,
  region: string,
  name: string,
  request: ScalerRequest,
): Promise<string | null> {
  const path = `/2015-03-31/functions/${encodeURIComponent(name)}/invocations`;
  const body = JSON.stringify(request);
  const answer = await postToAws(options, 'lambda', region, { path, type: 'application/json', body });
  if ('failure' in answer) return answer.failure;
  // Lambda also answers 200 if the function has thrown, so only the new size counts as a success.
  const { size, refused, errorMessage, message, Message } = fieldsIn(answer.text);
  if (answer.status === 200 && typeof size === 'number') return null;
  const because = [refused, errorMessage, message, Message].find((text) => typeof text === 'string');
  const cause = because?.replace(/\.$/, '') ?? `Lambda answered ${answer.status}`;
  return `The function ${name} did not ${request.action} the group: ${cause}`;
}

function fieldsIn(json: string): Readonly<Record<string, unknown>> {
  try {
    return { ...JSON.parse(json) };
  } catch {
    return {};
  }
}
