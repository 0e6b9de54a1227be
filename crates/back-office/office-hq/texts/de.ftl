admin-access = Zugriff
admin-action = Aktion
admin-add-alert = Ziel hinzufügen
admin-add-token = Token erstellen
admin-add-user = Benutzer hinzufügen
admin-alert-saved = Gespeichert. Eine Testnachricht ist unterwegs.
admin-alerts = Warnungen
admin-approvals = Freigaben
admin-audit = Protokoll
admin-bad-email = Geben Sie eine Adresse wie name@example.com ein.
admin-bad-name = Erlaubt sind nur a–z, Ziffern und { $characters }
admin-bad-password = Geben Sie 12 bis 256 Zeichen ein.
admin-days = Gültigkeit in Tagen
admin-done = Fertig
admin-email = E-Mail
admin-expires = Gültig bis { $time }
admin-from = Absenderadresse
admin-limit = Datensätze, die eine Person auf einmal ändern darf
admin-limit-hint = Größere Änderungen, etwa eine neue Preisliste, warten auf eine zweite Person. Leer lassen, um Freigaben abzuschalten.
admin-name = Name
admin-no-alerts = Fügen Sie ein Ziel hinzu, um von Ausfällen und unvollständigen Tagen zu erfahren.
admin-no-scope = Wählen Sie mindestens eine Option.
admin-no-users = Es gibt noch keine Benutzer. Legen Sie zuerst sich selbst als Administrator an.
admin-password-hint = Mindestens 12 Zeichen.
admin-port = Port
admin-program = Name des Programms
admin-rebuild = Berichte neu aufbauen
admin-rebuild-hint = Berechnet die Berichte für „{ $scope }“ neu aus den Kassenjournalen. Bis dahin sind sie unvollständig.
admin-rebuilding = Die Berichte werden neu aufgebaut.
admin-regional-admin = Ein Administrator hat immer Zugriff auf alle Filialen.
admin-remove = Entfernen
admin-remove-title = { $name } entfernen?
admin-remove-warning = Dies gilt sofort und lässt sich nicht rückgängig machen.
admin-removed = Entfernt.
admin-role = Rolle
admin-role-hint = Jede Rolle ergänzt die vorige: Berichte; Kosten und Änderungen; Belege, Kunden, Personal und Filialen.
admin-saved = Gespeichert.
admin-scope-journals = Belege und Kunden lesen
admin-scope-metrics = Metriken lesen
admin-scope-publish = Änderungen veröffentlichen
admin-scope-read = Summen und Status lesen
admin-scope-stores = Filialen verwalten
admin-security = Verschlüsselung
admin-send-to = Senden an
admin-send-to-hint = Trennen Sie mehrere Adressen durch Kommas.
admin-server = Mailserver
admin-session = Angemeldeter Benutzer
admin-shown-once = Dies wird nur einmal angezeigt. Halten Sie es geheim.
admin-time = Zeit
admin-token-hint = Das Programm sendet dies als Bearer-Token.
admin-tokens = Tokens
admin-totp-hint = Scannen Sie dies mit der Authenticator-App des Benutzers oder geben Sie dort den Schlüssel ein.
admin-totp-title = Anmeldung für { $name } einrichten
admin-unencrypted = Keine
admin-user = Benutzer
admin-users = Benutzer
admin-webhook-hint = Mit diesem Schlüssel prüft der Empfänger die Signatur jeder Nachricht.

allocation-days = Reichweite in Tagen
allocation-empty = Keine Filiale braucht etwas aus diesem Lager.
allocation-hint = Jede Filiale erhält genug für diese Tage, gemessen an ihrem Absatz. Bestand und Ware unterwegs werden angerechnet.
allocation-request = Umlagerungen anfordern
allocation-requested = Die Umlagerungen wurden angefordert.
allocation-warehouse = Senden von
chain-alert-clock = Die Uhr einer Kasse geht falsch
chain-alert-customers = Eine Kasse hat ungewöhnlich viele Kunden geändert
chain-alert-disk = Der Speicher einer Kasse ist voll oder defekt
chain-alert-journal = Eine Kasse hat beschädigte oder widersprüchliche Daten gesendet
chain-alert-publication = Eine Änderung wurde nicht übernommen
chain-alert-repudiation = Eine gestohlene Kasse hat Geschenkkarten oder Punkte aufgeladen
chain-all-closed = Alle Filialen sind geschlossen.
chain-all-reporting =
    { $count ->
        [one] { $count } Filiale ist verbunden.
       *[other] Alle { $count } geöffneten Filialen sind verbunden.
    }
chain-approve = Eine Änderung von { $author } braucht eine Freigabe
chain-change = Änderung
chain-exceptions =
    { $count ->
        [one] { $count } offenes Problem: { $stores }
       *[other] { $count } offene Probleme: { $stores }
    }
chain-exceptions-note = Die Filialleitung klärt dies vor Ort
chain-incomplete = Gestern ist unvollständig: { $stores }
chain-many-offline = { $count } Filialen sind offline
chain-margin = Marge
chain-missing-lag = Einige Daten sind eingegangen, aber noch nicht in den Berichten.
chain-missing-lane = Von Kasse { $lane } in { $store } können Verkäufe fehlen.
chain-missing-stores = Von { $count } Filialen können Verkäufe fehlen.
chain-net = Nettoumsatz
chain-never-reported = { $store } hat sich noch nicht gemeldet
chain-offline = { $store } ist seit { $time } offline
chain-offline-note = Die Verkäufe folgen, sobald die Verbindung steht
chain-outage =
    { $count ->
        [one] { $store } hat von { $from } bis { $until } offline weiterverkauft. { $count } Verkauf ist eingegangen.
       *[other] { $store } hat von { $from } bis { $until } offline weiterverkauft. { $count } Verkäufe sind eingegangen.
    }
chain-part = { $part } von { $count }
chain-regions = Regionen
chain-reporting = { $connected } von { $count } Filialen sind verbunden.
chain-reporting-column = Verbunden
chain-yesterday = Gestern ist für { $count } vollständig.
chain-yesterday-all = Gestern ist vollständig.
chain-yesterday-none = Gestern ist unvollständig.
chain-yesterday-unknown = Gestern wird noch geprüft.

day-closed = Geschlossen
day-complete = Vollständig
day-damaged = Kasse { $lane } hat beschädigte oder widersprüchliche Daten gesendet.
day-gap = Von Kasse { $lane } können Verkäufe fehlen.
day-missing = Fehlt
day-no-report = Kasse { $lane } hat Belege ohne Z-Bericht.
day-not-closed = Kasse { $lane } hat den Tag nicht abgeschlossen.
day-not-over = Der Tag ist noch nicht vorbei.
day-partial = Teilweise
day-store-unheard = Die Filiale hat sich seit Tagesende nicht gemeldet.
day-wrong-report = Die Belege von Kasse { $lane } weichen vom Z-Bericht ab.

publishing-after = Nachher
publishing-and-more = { $change } und { $count } weitere
publishing-applied = Erhalten
publishing-approve = Freigeben und veröffentlichen
publishing-approved-by = Freigegeben von { $name }.
publishing-before = Vorher
publishing-catch-up = Aktuelle Werte für eine Filiale
publishing-arrival = Artikel aus einer anderen Filiale
publishing-change = Änderung
publishing-changes = Änderungen
publishing-decline = Ablehnen
publishing-declined = Die Änderung wird nicht veröffentlicht.
publishing-repeated = Einige Artikel oder Werte bleiben, weil spätere Veröffentlichungen sie wiederholen: { $numbers }. Ziehen Sie auch diese zurück, oder tragen Sie die gewünschten Werte ein.
publishing-differing = Filialen, die einen anderen Wert behalten ({ $count }): { $stores }.
publishing-differs = Behält einen anderen Wert
publishing-awaiting-labels = Wartet auf Regaletiketten
publishing-history = Verlauf
publishing-in-effect = Gültig
publishing-kept-own = in der Filiale geändert
publishing-kept-published = für { $scope } veröffentlicht
publishing-limit =
    { $count ->
        [one] Freigabe bei mehr als { $count } Datensatz
       *[other] Freigabe bei mehr als { $count } Datensätzen
    }
publishing-narrower = Für Regionen und einzelne Filialen
publishing-needs-approval = Die Änderung wird veröffentlicht, sobald eine zweite Person sie freigibt.
publishing-no-limit = Änderungen brauchen keine Freigabe
publishing-none = Ändern Sie Artikel, Aktionen oder Einstellungen und verfolgen Sie hier die Verteilung.
publishing-number = Nr.
publishing-pending = Ausstehend
publishing-progress =
    { $count ->
        [one] { $part } von { $count } Filiale
       *[other] { $part } von { $count } Filialen
    }
publishing-published-to =
    { $count ->
        [one] Für { $count } Filiale veröffentlicht.
       *[other] Für { $count } Filialen veröffentlicht.
    }
publishing-records =
    { $count ->
        [one] { $count } Datensatz
       *[other] { $count } Datensätze
    }
publishing-rejected = Nicht alles übernommen
publishing-replaced = Ersetzt
publishing-rolling-out = Verteilung
publishing-scheduled = Geplant
publishing-scheduled-for =
    { $count ->
        [one] Für { $count } Filiale geplant.
       *[other] Für { $count } Filialen geplant.
    }
publishing-starts = Ab { $time }
publishing-unchanged = Nichts geändert.
adoption-title = In einer Filiale angelegt
adoption-open = Öffnen
adoption-adopt = Für alle Filialen übernehmen
adoption-more = Es gibt weitere. Suchen Sie danach oder wählen Sie eine Filiale.
adoption-done = Für alle Filialen übernommen.
publishing-waiting = Wartet auf Freigabe
publishing-withdraw = Zurückziehen
publishing-withdrawal = Rücknahme: { $change }
publishing-withdrawn = Zurückgezogen

sign-in-bad-link = Dieser Link ist abgelaufen oder wurde auf einem anderen Computer geöffnet.
sign-in-button = Anmelden
sign-in-code = Code
sign-in-code-hint = Die sechs Ziffern aus Ihrer Authenticator-App.
sign-in-first = Für das erste Konto führen Sie auf dem Server aus:
sign-in-name = Benutzername
sign-in-password = Passwort
sign-in-refused = Name, Passwort oder Code ist falsch. Versuchen Sie es mit einem neuen Code. Warten Sie nach fünf Fehlversuchen bis zu 15 Minuten.
sign-in-title = Bei der Zentrale anmelden

stores-add = Filiale hinzufügen
stores-all = Alle
stores-changed-customers = Eine Kasse hat in einer Stunde { $detail } Änderungen an Kunden vorgenommen. Die Angaben lassen sich wiederherstellen, außer bei gelöschten Kunden.
stores-choose = Filiale oder Region wählen
stores-code-hint = Der Code gilt einmal, bis { $time }. Öffnen Sie an einer Kasse der Filiale Filialleitung › Zentrale und scannen Sie ihn oder fügen Sie ihn ein.
stores-code-title = Anmeldecode für { $store }
stores-complete-hint = Ein Tag ist vollständig, wenn jede Kasse ihn abgeschlossen hat, nichts fehlt und die Belege zu den Z-Berichten passen.
stores-count =
    { $count ->
        [one] { $count } Filiale
       *[other] { $count } Filialen
    }
stores-create-code = Code erstellen
stores-day = Tag
stores-days = Vollständigkeit, { $count } Tage
stores-decision = Entscheidung
stores-enrollment = Anbindung
stores-incomplete = Gestern unvollständig
stores-lane-off = Ausgeschaltet
stores-lane-on = In Betrieb
stores-last-contact = Letzter Kontakt
stores-last-day = Letzter angezeigter Tag
stores-name = Name der Filiale
stores-new = Neu
stores-new-code = Neuer Anmeldecode
stores-no-problems = Die Filiale hat keine Probleme gemeldet.
stores-no-region = Keine Region
stores-none = Es gibt noch keine Filialen. Fügen Sie eine hinzu, um ihre Umsätze zu sehen.
stores-offline = Offline
stores-open = Geöffnet
stores-open-pages = Diese Filiale anzeigen
stores-outage = Kein Kontakt von { $from } bis { $until }
stores-problem = Problem
stores-problem-open = Noch offen
stores-problems = Offene Probleme
stores-region = Region
stores-region-hint = Optional. Die Filiale erhält, was für ihre Region veröffentlicht wird.
stores-repudiated = Eine gestohlene Kasse hat diese Beträge auf Geschenkkarten (…) und Punktekonten (#) gebucht. Nehmen Sie sie nicht an: { $detail }
stores-reverted = Zurückgenommene Änderungen: { $count }
stores-revoke = Zugang sperren
stores-revoke-hint = Geben Sie zur Bestätigung „{ $store }“ ein.
stores-revoke-mismatch = Der Name stimmt nicht überein.
stores-revoke-warning = Dies lässt sich nicht rückgängig machen. Die jetzigen Kassen können sich nie wieder mit der Zentrale verbinden. Bisherige Verkäufe bleiben erhalten.
stores-revoked = { $store } hat keinen Zugang mehr.
stores-search = Filiale oder Region
stores-selling = Verkauft
stores-status = Status
stores-store = Filiale
stores-unsent = Noch nicht gesendete Verkäufe
