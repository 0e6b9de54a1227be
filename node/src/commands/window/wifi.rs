//! Lists and joins Wi-Fi networks with NetworkManager's `nmcli`.
//!
//! The password is passed on standard input, and nothing that `nmcli` prints is logged.

use std::process::Stdio;
use std::time::Duration;

use api::{DeviceSecret, WifiFault, WifiNetwork, WifiSecurity};
use providers::Random;
use tokio::io::AsyncWriteExt;
use tokio::process::Command;

use crate::production::SystemRandom;

const TIMEOUT: Duration = Duration::from_secs(60);

/// Returns the networks in range, strongest first.
pub async fn list() -> Result<Vec<WifiNetwork>, WifiFault> {
    let devices = nmcli("--fields TYPE device", &[], "").await?;
    if !devices.lines().any(|kind| kind == "wifi") {
        return Err(WifiFault::NoAdapter);
    }

    // If the radio stays off, the list is empty.
    let _ = nmcli("radio wifi on", &[], "").await;
    let table = nmcli("--fields IN-USE,SECURITY,SSID device wifi list", &[], "").await?;
    Ok(parse_networks(&table))
}

/// Connects with a new profile, so that a mistyped password cannot spoil one that works. Returns the new list.
pub async fn connect(
    network: &WifiNetwork,
    password: &DeviceSecret,
) -> Result<Vec<WifiNetwork>, WifiFault> {
    let profile = format!("lanemesh-{}", hex::encode(SystemRandom.next_id()));
    let mut settings = vec!["con-name", &profile, "ssid", &network.name];
    match network.security {
        WifiSecurity::Open => {}
        WifiSecurity::Wpa => settings.extend(["wifi-sec.key-mgmt", "wpa-psk"]),
        WifiSecurity::Wpa3 => settings.extend(["wifi-sec.key-mgmt", "sae"]),
    }
    nmcli("connection add type wifi", &settings, "").await?;

    // `nmcli` trims the value and expands its escapes.
    let escaped = password.0.replace('\\', r"\\").replace(' ', r"\040");
    let secrets = format!("802-11-wireless-security.psk:{escaped}\n");
    let arguments = [&profile, "passwd-file", "/dev/stdin"];
    if let Err(fault) = nmcli("connection up id", &arguments, &secrets).await {
        nmcli("connection delete id", &[&profile], "").await?;
        return Err(fault);
    }

    list().await
}

async fn nmcli(command: &str, arguments: &[&str], input: &str) -> Result<String, WifiFault> {
    let mut child = Command::new("nmcli")
        .args(["--terse", "--escape", "no"])
        .args(command.split(' '))
        .args(arguments)
        .env("LC_ALL", "C.UTF-8")
        .env_remove("LANGUAGE")
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .kill_on_drop(true)
        .spawn()
        .or(Err(WifiFault::Unmanaged))?;
    if let Some(mut stdin) = child.stdin.take() {
        // If the program has already exited, its status says why.
        let _ = stdin.write_all(input.as_bytes()).await;
    }

    let Ok(Ok(output)) = tokio::time::timeout(TIMEOUT, child.wait_with_output()).await else {
        return Err(WifiFault::NotConnected);
    };
    if !output.status.success() {
        tracing::warn!(command, status = %output.status, "nmcli failed");
        return Err(classify(&String::from_utf8_lossy(&output.stderr)));
    }
    Ok(String::from_utf8_lossy(&output.stdout).into_owned())
}

fn classify(error: &str) -> WifiFault {
    let mentions = |phrases: &[&str]| phrases.iter().any(|phrase| error.contains(phrase));
    if mentions(&["Secrets were required", "psk"]) {
        WifiFault::Password
    } else if mentions(&["not running", "NMClient", "authorized", "privileges"]) {
        WifiFault::Unmanaged
    } else {
        WifiFault::NotConnected
    }
}

/// Merges the access points of each network, and omits hidden, WEP and enterprise networks.
fn parse_networks(table: &str) -> Vec<WifiNetwork> {
    let mut networks: Vec<WifiNetwork> = Vec::new();
    for line in table.lines() {
        let [in_use, security, name] = Vec::from_iter(line.splitn(3, ':'))[..] else {
            continue;
        };
        let security = match security.trim() {
            _ if name.is_empty() || security.contains("802.1X") => continue,
            "" => WifiSecurity::Open,
            "WPA3" => WifiSecurity::Wpa3,
            mixed if mixed.contains("WPA") => WifiSecurity::Wpa,
            _ => continue,
        };

        let is_connected = in_use == "*";
        match networks.iter_mut().find(|known| known.name == name) {
            Some(known) => known.is_connected |= is_connected,
            None => networks.push(WifiNetwork {
                name: name.to_owned(),
                security,
                is_connected,
            }),
        }
    }
    networks
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_usable_network_is_listed_once() {
        let networks = parse_networks(
            " :WPA2 WPA3:A:1\n*:WPA2:A:1\n ::B\n :WPA3:C\n :WPA2:\n :WEP:D\n :WPA2 802.1X:E",
        );
        let describe =
            |it: &WifiNetwork| format!("{} {:?} {}", it.name, it.security, it.is_connected);
        let found = Vec::from_iter(networks.iter().map(describe));
        assert_eq!(found, ["A:1 Wpa true", "B Open false", "C Wpa3 false"]);
    }

    #[test]
    fn errors_are_classified() {
        for (error, expected) in [
            ("NetworkManager is not running.", WifiFault::Unmanaged),
            ("Insufficient privileges", WifiFault::Unmanaged),
            (
                "Secrets were required, but not provided",
                WifiFault::Password,
            ),
            (
                "The Wi-Fi network could not be found",
                WifiFault::NotConnected,
            ),
        ] {
            assert_eq!(classify(error), expected);
        }
    }
}
