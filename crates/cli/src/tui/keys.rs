//! Maps key presses to debugger actions.

use ratatui::crossterm::event::{Event, KeyCode, KeyEvent, KeyModifiers};
use terminal::Exit;
use tui_input::backend::crossterm::EventHandler as _;

use super::replay::Replay;
use super::stepper::{Mode, Prompt, Stepper};

const KEY_HELP: &[(&str, &str)] = &[
    ("→ ←", "next event, previous event"),
    (
        "1000 ←",
        "a number before a key repeats it: 1000 events back",
    ),
    ("PgDn PgUp", "10 events forward, 10 events back"),
    ("Home End", "first event, last event"),
    ("↓ ↑", "select another node"),
    ("n N", "next event, previous event of the selected node"),
    ("r", "next change of a role or an epoch"),
    ("v", "next violation"),
    ("u", "run until a condition holds, such as `active 2`"),
    ("m", "show or hide events that are only messages"),
    ("Enter", "the whole event, with everything that it changed"),
    (
        ":",
        "a command: `log 1` shows something, `crash 2` is added here",
    ),
    ("e", "edit the current command; an empty line removes it"),
    (
        "t",
        "the text of the scenario; Enter goes to a line, e edits it",
    ),
    ("z", "undo the last change of the text"),
    ("w", "write the scenario to a new file"),
    ("q", "quit; with unsaved changes, press it twice"),
];

const SYMBOL_HELP: &[(&str, &str)] = &[
    ("L3a", "leader of epoch 3, with an active controller"),
    (
        "F C P U R",
        "follower, candidate, prospective, unattached, resigned",
    ),
    ("-", "no process runs"),
    ("•", "the event happened on this node"),
    (
        "1 2 3",
        "in the logs: an offset with its epoch (last digit)",
    ),
    ("|", "in the logs: all offsets before it are committed"),
    (":", "in the logs: a snapshot ends here"),
];

/// Handles a key press. Returns the exit status if the key quits the program, and `None` otherwise.
pub(super) fn handle_key(stepper: &mut Stepper, key: KeyEvent) -> Option<Exit> {
    stepper.message.clear();
    let quit_pending = std::mem::take(&mut stepper.quit_pending);
    if key.modifiers.contains(KeyModifiers::CONTROL) && key.code == KeyCode::Char('c') {
        return Some(Exit::Interrupted);
    }
    if quit_pending && matches!(key.code, KeyCode::Char('q' | 'y')) {
        return Some(Exit::Success);
    }
    match &mut stepper.mode {
        Mode::Main => return handle_main_view_key(stepper, key),
        Mode::Pager { lines, scroll, .. } => match scrolled(*scroll, lines.len(), key.code) {
            Some(line) => *scroll = line,
            None => stepper.mode = Mode::Main,
        },
        &mut Mode::Source { line } => {
            let count = stepper.replay.text.lines().count();
            match (scrolled(line, count, key.code), key.code) {
                (Some(line), _) => stepper.mode = Mode::Source { line },
                (_, KeyCode::Char('e')) => stepper.open_prompt(Prompt::Line(line)),
                (_, KeyCode::Enter) => {
                    stepper.go_to_line(line);
                    stepper.mode = Mode::Main;
                }
                _ => stepper.mode = Mode::Main,
            }
        }
        Mode::Prompt(prompt, input) => match key.code {
            KeyCode::Esc => stepper.mode = Mode::Main,
            KeyCode::Enter => {
                let (prompt, text) = (*prompt, input.value().to_owned());
                stepper.submit(prompt, &text);
            }
            _ => {
                input.handle_event(&Event::Key(key));
            }
        },
    }
    None
}

/// The line to which `key` moves among `count` lines; `None` if it is no key for scrolling.
fn scrolled(line: usize, count: usize, key: KeyCode) -> Option<usize> {
    let distance = match key {
        KeyCode::Up => -1,
        KeyCode::Down => 1,
        KeyCode::PageUp => -10,
        KeyCode::PageDown => 10,
        _ => return None,
    };
    Some(
        line.saturating_add_signed(distance)
            .min(count.saturating_sub(1)),
    )
}

fn handle_main_view_key(stepper: &mut Stepper, key: KeyEvent) -> Option<Exit> {
    if let KeyCode::Char(digit) = key.code
        && let Some(digit) = digit.to_digit(10)
    {
        stepper.repeat_count = (stepper.repeat_count * 10 + digit as usize).min(1_000_000_000);
        return None;
    }
    let times = std::mem::take(&mut stepper.repeat_count).max(1);
    let node_count = stepper.replay.lanes.nodes().count();
    match key.code {
        KeyCode::Right => stepper.forward(times),
        KeyCode::Left => stepper.back(times),
        KeyCode::PageDown => stepper.forward(10 * times),
        KeyCode::PageUp => stepper.back(10 * times),
        KeyCode::Home => stepper.cursor = 0,
        KeyCode::End => stepper.go_to_end(),
        KeyCode::Down => stepper.node_index = (stepper.node_index + 1) % node_count,
        KeyCode::Up => stepper.node_index = (stepper.node_index + node_count - 1) % node_count,
        KeyCode::Enter => stepper.mode = event_details_view(stepper),
        KeyCode::Char(letter) => return handle_letter(stepper, letter, times),
        _ => {}
    }
    None
}

fn handle_letter(stepper: &mut Stepper, letter: char, times: usize) -> Option<Exit> {
    let line = stepper.replay.line_index(stepper.cursor);
    let is_role_change = |replay: &Replay, stop| replay.lanes.any_state_changes_at(stop);
    match letter {
        'n' => (0..times).for_each(|_| stepper.go_to_next_node_event()),
        'N' => (0..times).for_each(|_| stepper.go_to_previous_node_event()),
        'r' => (0..times).for_each(|_| stepper.go_to_next("role change", is_role_change)),
        'v' => stepper.go_to_next("violation", Replay::has_violation),
        'm' => stepper.shows_network_messages = !stepper.shows_network_messages,
        'u' => stepper.open_prompt(Prompt::Condition),
        ':' => stepper.open_prompt(Prompt::Command),
        'e' => stepper.open_prompt(Prompt::Line(line)),
        'w' => stepper.open_prompt(Prompt::File),
        't' => stepper.mode = Mode::Source { line },
        'z' => stepper.undo(),
        '?' => stepper.mode = help_view(),
        'q' if stepper.has_unsaved_changes() => {
            stepper.quit_pending = true;
            "the changes are not saved: w writes them, q quits without them"
                .clone_into(&mut stepper.message);
        }
        'q' => return Some(Exit::Success),
        _ => "? shows the keys".clone_into(&mut stepper.message),
    }
    None
}

fn event_details_view(stepper: &Stepper) -> Mode {
    Mode::Pager {
        title: stepper.replay.headline(stepper.cursor).1,
        lines: super::changes::detail_lines(&stepper.replay, stepper.cursor),
        scroll: 0,
    }
}

fn help_view() -> Mode {
    let line = |(key, description): &(&str, &str)| format!("{key:<10} {description}");
    let mut lines: Vec<String> = KEY_HELP.iter().map(line).collect();
    lines.push(String::new());
    lines.extend(SYMBOL_HELP.iter().map(line));
    Mode::Pager {
        title: "Keys and symbols".to_owned(),
        lines,
        scroll: 0,
    }
}
