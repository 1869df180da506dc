export interface FakeResponse {
  readonly status: number;
  readonly body: object;
}

export const answer = (code: number, body: object): FakeResponse => ({ status: code, body });

/** A `Status`, as the API server answers what it refuses. */
export const status = (
  code: number,
  reason: string,
  message: string,
  causes: readonly object[] = [],
): FakeResponse => ({
  status: code,
  body: {
    kind: 'Status',
    apiVersion: 'v1',
    metadata: {},
    status: 'Failure',
    message,
    ...(reason === '' ? {} : { reason }),
    code,
    ...(causes.length === 0 ? {} : { details: { causes } }),
  },
});
