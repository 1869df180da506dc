import { writeFileSync } from 'node:fs';
import { join } from 'node:path';

/** Certificates and their keys for tests, in PEM; they are made for nothing else and nobody trusts them. */
export interface TestPair {
  readonly certificate: string;
  readonly key: string;
}

/** For a.example.org and www.a.example.org, until 2120. */
export const FOR_A: TestPair = {
  certificate: `-----BEGIN CERTIFICATE-----
MIIBbzCCARWgAwIBAgIBATAKBggqhkjOPQQDAjAYMRYwFAYDVQQDDA1hLmV4YW1w
bGUub3JnMCAXDTIwMDEwMTAwMDAwMFoYDzIxMjAwMTAxMDAwMDAwWjAYMRYwFAYD
VQQDDA1hLmV4YW1wbGUub3JnMFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAE05fb
p5NAzuO/34dJybcnq+FpxDsyKKQKOuI57xeAWbf4yjUkod37SmztmYPI1Yn1lHMU
SOLNc+Ptes9xRuGvY6NOMEwwKwYDVR0RBCQwIoINYS5leGFtcGxlLm9yZ4IRd3d3
LmEuZXhhbXBsZS5vcmcwHQYDVR0OBBYEFIpl2X89BZGkhRv3GJVGUaXJDBVTMAoG
CCqGSM49BAMCA0gAMEUCIQCDLq339pjRYS9k24QGn+D6rYkoeMUK3VGJHH4DgCaN
qwIgWjDERV4qGW8orqd/hRYnrSSOksRn2GhUmQq/Qf7svfo=
-----END CERTIFICATE-----
`,
  key: `-----BEGIN PRIVATE KEY-----
MIGHAgEAMBMGByqGSM49AgEGCCqGSM49AwEHBG0wawIBAQQgc+75QfvJrVM+6q5R
QiSCRlHHbJCYzGdVvVlrIazkqeihRANCAATTl9unk0DO47/fh0nJtyer4WnEOzIo
pAo64jnvF4BZt/jKNSSh3ftKbO2Zg8jVifWUcxRI4s1z4+16z3FG4a9j
-----END PRIVATE KEY-----
`,
};

/** For b.example.org, until 2120. */
export const FOR_B: TestPair = {
  certificate: `-----BEGIN CERTIFICATE-----
MIIBWzCCAQKgAwIBAgIBATAKBggqhkjOPQQDAjAYMRYwFAYDVQQDDA1iLmV4YW1w
bGUub3JnMCAXDTIwMDEwMTAwMDAwMFoYDzIxMjAwMTAxMDAwMDAwWjAYMRYwFAYD
VQQDDA1iLmV4YW1wbGUub3JnMFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAE6ylO
PzQx0GvvBwHthBRb7mey31QwkkcTDR6imLOSA7W6mE/TXGRYXo9jj06F6m/WZZ1J
8KuMVMZCd74g7F3rG6M7MDkwGAYDVR0RBBEwD4INYi5leGFtcGxlLm9yZzAdBgNV
HQ4EFgQUEw6B3qNbLLHHzpxFUvtrFbLAWtowCgYIKoZIzj0EAwIDRwAwRAIgVZgr
l/vF1JCD8Clzu6hWzbqMJSJlCO+9iGebVFbf5igCIDsLc6xJd2cSfB7xtXOYQWsz
k3I/8vAuJ5mHWBjUxTJS
-----END CERTIFICATE-----
`,
  key: `-----BEGIN PRIVATE KEY-----
MIGHAgEAMBMGByqGSM49AgEGCCqGSM49AwEHBG0wawIBAQQgvMQdUk7y04u8gW2i
o5AUVx2IOhQulb8gKmR7fGyD4xihRANCAATrKU4/NDHQa+8HAe2EFFvuZ7LfVDCS
RxMNHqKYs5IDtbqYT9NcZFhej2OPToXqb9ZlnUnwq4xUxkJ3viDsXesb
-----END PRIVATE KEY-----
`,
};

/** For a.example.org, until 2021. */
export const EXPIRED: TestPair = {
  certificate: `-----BEGIN CERTIFICATE-----
MIIBWTCCAQCgAwIBAgIBATAKBggqhkjOPQQDAjAYMRYwFAYDVQQDDA1hLmV4YW1w
bGUub3JnMB4XDTIwMDEwMTAwMDAwMFoXDTIxMDEwMTAwMDAwMFowGDEWMBQGA1UE
AwwNYS5leGFtcGxlLm9yZzBZMBMGByqGSM49AgEGCCqGSM49AwEHA0IABIQehFOn
+M+VdcBloGr+vOSgRT18eiVL+X53QafJ5QmOFt1oYvve2IL8iuaeK7xP0U8RNDR1
NwzxxVg8Zws9VcGjOzA5MBgGA1UdEQQRMA+CDWEuZXhhbXBsZS5vcmcwHQYDVR0O
BBYEFPcXNaaHuEopMJBhwdPvxv56XLCJMAoGCCqGSM49BAMCA0cAMEQCIFRyXGE8
b2cF5kDqAHxzmjQJila42+ZkDzwzJoSLo0dsAiBL1BEpfagmc0zoPH9/Eeq0p3dr
r/7wOAMRcH+CRAme/Q==
-----END CERTIFICATE-----
`,
  key: `-----BEGIN PRIVATE KEY-----
MIGHAgEAMBMGByqGSM49AgEGCCqGSM49AwEHBG0wawIBAQQgeYIhMXdduDiwtF8w
+nmMpmoDCS1usk6Xb4fJAcOyfpGhRANCAASEHoRTp/jPlXXAZaBq/rzkoEU9fHol
S/l+d0GnyeUJjhbdaGL73tiC/Irmniu8T9FPETQ0dTcM8cVYPGcLPVXB
-----END PRIVATE KEY-----
`,
};

/** Writes the pair for a.example.org into a directory; answers its files. */
export function pairIn(directory: string): TestPair {
  const files = { certificate: join(directory, 'a.pem'), key: join(directory, 'a.key') };
  writeFileSync(files.certificate, FOR_A.certificate);
  writeFileSync(files.key, FOR_A.key, { mode: 0o600 });
  return files;
}
