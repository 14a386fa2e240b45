//! Teams that manage their own connectors. The connectors of the team `shop` are those whose names begin with its prefix, by default `shop-`.
//!
//! *Invariant:* a team's connector has only the team's login, files and classes, and no secret of the worker, even if an administrator created it.

use std::collections::BTreeSet;

use connect_model::settings::{Config, FromSetting, Problems, Settings, below, names_class};
use connector::Directories;

const PREFIX: &str = "milena.team.";
const JAAS: &str = "sasl.jaas.config";
const MECHANISM: &str = "sasl.mechanism";
/// The beginnings of the settings of clients that decide who a client is, and where it connects.
const OF_LOGINS: [&str; 4] = ["bootstrap.", "sasl.", "security.", "ssl."];

pub(crate) struct Teams(Vec<Team>);

pub(crate) struct Team {
    name: String,
    prefix: String,
    classes: Vec<String>,
    pub(crate) directories: Directories,
    /// It replaces the worker's login in every client.
    pub(crate) login: Config,
}

impl Teams {
    pub(super) fn read(
        settings: &Settings,
        of_worker: &Directories,
        has_logins: bool,
    ) -> Result<Self, Problems> {
        let all = settings.family(PREFIX);
        let names = BTreeSet::from_iter(all.keys().map(|key| key.split('.').next().unwrap_or_default()));
        if !names.is_empty() && !has_logins {
            return Err(Problems::of("milena.team.*", "teams need authentication: set milena.logins=always"));
        }
        let team = |name: &str| {
            Team::read(name, below(&all, &format!("{name}.")), of_worker)
                .map_err(|it| it.prefixed(&format!("{PREFIX}{name}.")))
        };
        let teams = names.into_iter().map(team).collect::<Result<Vec<_>, _>>()?;
        let mut prefixes = BTreeSet::new();
        match teams.iter().find(|team| !prefixes.insert(&team.prefix)) {
            Some(team) => {
                Err(Problems::of(&format!("{PREFIX}{}.prefix", team.name), "another team has this prefix"))
            }
            None => Ok(Self(teams)),
        }
    }

    /// The team of a connector. Of `shop-` and `shop-eu-`, the longer prefix counts.
    pub(crate) fn of(&self, connector: &str) -> Option<&Team> {
        self.0.iter().filter(|team| connector.starts_with(&team.prefix)).max_by_key(|team| team.prefix.len())
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// The names of topics whose ACLs decide who belongs to each team.
    pub(crate) fn guards(&self) -> Vec<String> {
        self.0.iter().map(Team::guard).collect()
    }
}

impl Team {
    fn read(name: &str, mut keys: Config, of_worker: &Directories) -> Result<Self, Problems> {
        let roots = super::canonical_paths("directories", &keys.remove("directories").unwrap_or_default())?;
        let prefix = keys.remove("prefix").unwrap_or_else(|| format!("{name}-"));
        if prefix.is_empty() {
            return Err(Problems::of("prefix", "needs a value"));
        }
        let mut needed = |key| keys.remove(key).ok_or_else(|| Problems::of(key, "needs a value"));
        let classes =
            Vec::from_setting(&needed("classes")?).map_err(|reason| Problems::of("classes", reason))?;
        let login = Config::from([(JAAS.into(), needed(JAAS)?), (MECHANISM.into(), needed(MECHANISM)?)]);
        if let Some(key) = keys.keys().next() {
            return Err(Problems::of(key, "this key is not supported"));
        }
        Ok(Self {
            name: name.to_owned(),
            prefix,
            classes,
            login,
            directories: Directories { roots, ..of_worker.clone() },
        })
    }

    /// A member has the right Alter on this name of a topic, which is the prefix of the team's connectors.
    pub(crate) fn guard(&self) -> String {
        self.prefix.clone()
    }

    /// Refuses what would lead a connector out of its team.
    pub(crate) fn check(&self, class: &str, config: &Config) -> Result<(), Problems> {
        let name = &self.name;
        if !self.classes.iter().any(|allowed| names_class(allowed, class)) {
            return Err(Problems::of(
                "connector.class",
                format!("the team {name} may use only {}", self.classes.join(", ")),
            ));
        }
        let chooses_login = |key: &&String| {
            key.split_once(".override.")
                .is_some_and(|(_, rest)| OF_LOGINS.iter().any(|start| rest.starts_with(start)))
        };
        match config.keys().find(chooses_login) {
            Some(key) => Err(Problems::of(
                key,
                format!("a connector of the team {name} has the credentials of the team"),
            )),
            None => Ok(()),
        }
    }
}
