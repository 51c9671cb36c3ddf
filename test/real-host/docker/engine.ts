import { cached } from '../../support/programs/cache.ts';
import { missingProgram } from '../../support/programs/tools.ts';
import { missingRealHost, RealHost } from '../host.ts';

const PACKAGES = ['real-host-docker', 'real-host-podman'];

/** For `skip`: why a host with Docker cannot be booted, or false. */
export function missingDockerHost(): string | false {
  return missingRealHost() || missingProgram(() => PACKAGES.map(cached));
}

/**
 * Boots a host that has Debian's Docker, Compose, and Podman, and no images. {@link startDocker} starts the engine.
 *
 * The host has no controllers for control groups, so Docker discards a container's limits.
 */
export function makeDockerHost(shared: Readonly<Record<string, string>>, name?: string): Promise<RealHost> {
  return RealHost.make(shared, name, { packages: PACKAGES.map(cached).join(':'), dataFolder: '/var/lib/docker' });
}

/** Starts the engine, now and at every boot, as the installation of its packages does. */
export async function startDocker(host: RealHost): Promise<void> {
  await host.run('groupadd --system docker; systemctl enable --now docker');
}

/**
 * Makes an image with busybox and some programs of the host, because the host can reach no registry.
 *
 * @param lines shell that adds further files below the current folder, which is the image's root
 * @param changes instructions of a Dockerfile, such as `CMD ["etcd"]`
 */
export async function makeImage(
  host: RealHost,
  name: string,
  { programs = [], lines = '', changes = [] }: { programs?: string[]; lines?: string; changes?: string[] } = {},
): Promise<void> {
  const instructions = ['ENV PATH=/usr/bin', ...changes].map((change) => `--change '${change}'`);
  await host.run(`root=$(mktemp -d); cd $root; chmod 755 .
    mkdir -p usr/bin etc; install -d -m 1777 tmp; ln -s usr/bin bin; cp /etc/passwd /etc/group etc
    for program in /usr/bin/busybox ${programs.join(' ')}; do
      cp $program usr/bin
      ldd $program | grep -o '/[^ ]*' | xargs -r cp --dereference --parents --target-directory .
    done
    for applet in $(busybox --list); do [ -e usr/bin/$applet ] || ln -s busybox usr/bin/$applet; done
    ${lines}
    tar -c . | docker import ${instructions.join(' ')} - ${name}
    rm -r $root`);
}
