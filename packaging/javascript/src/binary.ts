/** The package with the binaries for this machine. */
export const PLATFORM_PACKAGE = `milena-${process.platform}-${process.arch}`;

/** The binary that MILENA_BINARY names, else the one in the platform's package. */
export function findBinary(): string | undefined {
  try {
    return process.env["MILENA_BINARY"] || require.resolve(`${PLATFORM_PACKAGE}/bin/milena`);
  } catch {
    return undefined;
  }
}

export const MISSING_BINARY = `install the ${PLATFORM_PACKAGE} file of the same release, or set MILENA_BINARY to the milena binary`;
