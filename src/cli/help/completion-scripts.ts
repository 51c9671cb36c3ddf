import { PoolError } from '../../base/errors.ts';

// The scripts only pass the line to `ippool __complete`, which knows the commands. So an upgrade of ippool upgrades them too.

const BASH = `# bash completion for ippool: source <(ippool completion bash)
_ippool() {
  local line current=\${COMP_WORDS[COMP_CWORD]} words=("\${COMP_WORDS[@]:1:COMP_CWORD}")
  # bash splits --flag=value into three words.
  if [[ $current == = ]]; then
    current= words=("\${words[@]:0:\${#words[@]}-1}" '')
  elif [[ COMP_CWORD -gt 1 && \${COMP_WORDS[COMP_CWORD-1]} == = ]]; then
    words=("\${words[@]:0:\${#words[@]}-2}" "$current")
  fi
  COMPREPLY=()
  while IFS= read -r line; do
    case $line in
      :file) compopt -o filenames; mapfile -t COMPREPLY < <(compgen -f -- "$current") ;;
      :folder) compopt -o filenames; mapfile -t COMPREPLY < <(compgen -d -- "$current") ;;
      *) COMPREPLY+=("\${line%%$'\\t'*}") ;;
    esac
  done < <("\${COMP_WORDS[0]}" __complete -- "\${words[@]}" 2>/dev/null)
}
complete -F _ippool ippool
`;

const ZSH = `#compdef ippool
# zsh completion for ippool: source <(ippool completion zsh), after compinit
_ippool() {
  local line text
  local -a found
  while IFS= read -r line; do
    case $line in
      :file) _files; return ;;
      :folder) _files -/; return ;;
    esac
    text=\${line%%$'\\t'*}
    found+=("\${text//:/\\\\:}:\${line#*$'\\t'}")
  done < <("\${words[1]}" __complete -- "\${(@)words[2,CURRENT]}" 2>/dev/null)
  _describe 'ippool' found
}
compdef _ippool ippool
`;

const FISH = `# fish completion for ippool: ippool completion fish > ~/.config/fish/completions/ippool.fish
function __ippool_complete
    set -l line (commandline -opc)
    set -l current (commandline -ct)
    for found in ($line[1] __complete -- $line[2..-1] "$current" 2>/dev/null)
        switch $found
            case :file
                __fish_complete_path "$current"
            case :folder
                __fish_complete_directories "$current"
            case '*'
                echo $found
        end
    end
end
complete -c ippool -f -a '(__ippool_complete)'
`;

const SCRIPTS: Readonly<Record<string, string>> = { bash: BASH, zsh: ZSH, fish: FISH };

/** @throws PoolError `usage` for an unknown shell */
export function scriptFor(shell: string): string {
  const script = SCRIPTS[shell];
  if (script !== undefined) return script;
  throw new PoolError('usage', `No completion for ${shell}: the shells are ${Object.keys(SCRIPTS).join(', ')}`, {
    field: '<shell>',
  });
}
