# On-screen text of the register. German; all languages have the same ids, arguments, and order.

## Commands

action-submit = Enter
action-submit-help = erfasst: 12*Code oder Name
action-commit = Bestätigen
action-commit-help = oder + im Ziffernblock
action-yes = Mit Ja antworten
action-dismiss-scan = Abgelehnten Scan verwerfen
action-refund-amount = Betrag erstatten
action-correct-tender = Zahlungsart ändern
action-allow-offline-cards = Kartenlimit erhöhen
action-help = Tasten
action-find = Suchen
action-find-help = nach der Eingabe
action-quantity = Menge
action-quantity-help = der markierten Zeile: 12
action-void-line = Storno
action-line = Zeile
action-customer = Kunde
action-customer-help = Nummer, Telefon oder Name
action-price = Rabatt
action-price-help = 10 für 10 % Rabatt oder der neue Preis
action-undo-void = Rückgängig
action-hold = Parken
action-hold-help = holt einen Bon zurück
action-recall = Abrufen
action-hold-list = Geparkte Bons
action-returns = Retoure
action-returns-help = mit Bonnummer
action-more = Mehr
action-price-check = Preisinfo
action-price-check-help = mit Artikelcode
action-card = Karte
action-card-help = Teilbetrag: 20
action-total = Bar
action-total-help = gegebener Betrag: 2000
action-other-tenders = Andere Zahlart
action-back = Zurück
action-void-last = Zahlung, Rabatt oder Coupon stornieren
action-print = Bon
action-gift-receipt = Geschenkbon
action-email = E-Mail
action-approvals = Freigeben
action-registers = Kassen
action-up = Nach oben
action-down = Nach unten
action-erase = Löschen
action-clear = Eingabe löschen
action-drawer = Kassenlade
action-note = Notiz
action-reference = Referenz
action-tax = Steuer ändern
action-price-details = Preisdetails
action-reprice = Preise neu laden
action-save-quote = Angebot
action-save-order = Bestellung
action-void-sale = Bonabbruch
action-redirect-printing = Anderer Drucker
action-training = Schulung
action-customer-display = Kundendisplay
action-color-scheme = Farbschema
action-text-size = Schriftgröße
action-calibrate = Anzeige kalibrieren
action-fullscreen = Vollbild
action-lock = Sperren
action-sign-out = Abmelden
action-no-sale = Nullbon
action-cash-drop = Abschöpfung
action-pay-in = Einlage
action-pay-out = Entnahme
action-safe = Tresor
action-assign-drawer = Lade zuweisen
action-count-drawer = Kassensturz
action-confirm-date = Datum und Uhrzeit
action-open-day = Tag eröffnen
action-close-day = Tagesabschluss
action-stock = Wareneingang
action-exceptions = Zu prüfen
action-invite = Kasse hinzufügen
action-continue = Ohne Kasse fortfahren
action-add-item = Artikel anlegen
action-gift-card = Geschenkkarte
action-points = Punkte
action-voucher = Gutschein
action-store-credit = Gutschrift
action-account = Auf Rechnung
action-ebt = EBT
action-check = Scheck
action-foreign-cash = Fremdwährung
action-price-by-tender = Preis je Zahlart
action-refund-to-other-tender = Anders erstatten
action-cancel-payments = Zahlungen stornieren
action-cancel-card = Abbrechen
action-resolve-card-later = Später klären
action-change-customer = Kunde wechseln
action-new-customer = Neuer Kunde
action-unset-customer = Vom Bon entfernen
action-pay-account = Konto ausgleichen
action-edit-customer = Bearbeiten
action-purchases = Einkäufe
action-last-receipt = Letzter Bon
action-return-without-receipt = Ohne Bon
action-bottle-return = Leergut
action-void-receipt = Bon stornieren
action-return-items = Zurücknehmen

## Prompts

prompt-code = Scannen oder Code, Name, 12× eingeben
prompt-cash = Gegeben eingeben, Artikel oder Geschenkkarte scannen
prompt-search = Name oder Nummer eingeben
prompt-number = Antippen oder Nummer eingeben
prompt-percent = Prozent
prompt-amount = Betrag
prompt-quantity = Menge
prompt-reason = Grund
prompt-tax = Steuerklasse
prompt-note = Notiz
prompt-reference = Kundenreferenz
prompt-item = Artikel scannen oder eingeben
prompt-document = Ausweis des Kunden
prompt-bottle-return = Leergut scannen: 6*Code
prompt-end-date = Enddatum (optional)
prompt-name = Name
prompt-phone = Telefon
prompt-email = E-Mail
prompt-email-other = E-Mail, falls abweichend
prompt-gift-card = Karte scannen oder Nummer eingeben
prompt-voucher = Gutschein scannen oder Nummer eingeben
prompt-store-credit = Gutschrift scannen oder Nummer eingeben
prompt-check = Schecknummer
prompt-tender = Zahlart
prompt-starting-cash = Wechselgeld in der Lade
prompt-starting-cash-hint = Mehr als { $amount } kommt aus dem Tresor. Weniger ist ein Fehlbetrag.
prompt-cashier = Personalnummer der Kassenkraft
prompt-employee = Personalnummer
prompt-confirm = Bestätigen
approval-reason-title = Freigabe nötig
prompt-pin = PIN
prompt-close-window = Diese Kasse ausschalten?
prompt-close-window-help = Sie verkauft erst nach dem nächsten Start wieder. Ein offener Verkauf bleibt.
prompt-birth-date = 1, 2 oder das Geburtsdatum
prompt-price = Preis eingeben
prompt-item-name = Artikelname
prompt-weight = Gewicht in { $unit }
prompt-weight-or-scale = Gewicht in { $unit }; Enter liest die Waage
prompt-serial = Seriennummer scannen
prompt-lot = Charge scannen oder eingeben
prompt-kit-component = Auswahl des Kunden scannen
prompt-calibrate = Bankkarte anlegen und den Rahmen gleich breit machen.
mark-exceptions = Prüfung durch Filialleitung
prompt-at-risk = Offline annehmen
prompt-manager = Personalnummer der Filialleitung
prompt-continue-risk = Die Filiale arbeitet ohne { $names } weiter. Dort eingelöste Geschenkkarten, Coupons und Erstattungen könnten erneut angenommen werden, bis { $limit } je Kasse und Tag. Die Verkäufe werden bei der Rückkehr nachgetragen. Wenn möglich, schalten Sie die Kasse stattdessen ein.
prompt-lift-limit = Bestätigen Sie, dass { $names } ausgeschaltet ist. Das Tageslimit endet dann. Zuletzt dort eingelöste Geschenkkarten, Coupons und Erstattungen könnten ohne Limit erneut angenommen werden. Wenn möglich, schalten Sie die Kasse stattdessen einmal ein.
accept-risk = Risiko übernehmen
yes = Ja

## Reasons

reason-shelf-tag = Regalpreis
reason-damaged = Beschädigt
reason-price-match = Preisangleichung
reason-other = Sonstiges
reason-customer-left = Kunde ist gegangen
reason-cannot-pay = Kunde kann nicht zahlen
reason-mistake = Fehlbuchung
reason-wrong-tender = Falsche Zahlart
reason-changed-mind = Nichtgefallen
reason-customer-request = Kundenwunsch
reason-store-use = Betrieblicher Grund
reason-making-change = Geld wechseln
reason-drawer-check = Lade prüfen
reason-bill = Rechnung bezahlen
reason-store-purchase = Einkauf für die Filiale
reason-count-safe = Tresor zählen
reason-bank-deposit = Bankeinzahlung
reason-tips = Trinkgeld fürs Personal
reason-other-expense = Sonstige Ausgabe
reason-other-income = Sonstige Einnahme
reason-from-bank = Bargeld von der Bank
reason-from-safe = Wechselgeld aus dem Tresor
reason-miscounted = Verzählt
reason-more = Nimmt mehr
reason-fewer = Nimmt weniger
reason-wrong-item = Falscher Artikel, wie neu
reason-defective = Defekt
reason-spoiled = Verdorben
reason-no-card = Karte nicht vorhanden
reason-terminal-silent = Terminal antwortet nicht
reason-card-slip = Kunde hat Kartenbeleg
reason-verified = Manuell geprüft

## Choices

discount-new-price = Neuer Preis
discount-amount = Nachlass
discount-by-amount = Betrag
discount-by-price = Preis
discount-item = Artikel
discount-sale = Verkauf
discount-repeated = Hier gibt es schon einen Rabatt. Der neue kommt hinzu.
tender-any = Beliebig

## Notifications

notice-busy = Die Kasse ist ausgelastet. Eingabe nicht angenommen.
notice-busy-hint = Warten, dann noch einmal eingeben.
notice-dropped = { $count ->
    [one] { $count } wartende Eingabe verworfen.
   *[other] { $count } wartende Eingaben verworfen.
}
notice-dropped-hint = Verkauf prüfen und Fehlendes eingeben.
notice-item-skipped = Nicht erfasst: { $item }
notice-quantity = { $count } ×
notice-quantity-hint = Jetzt Artikel scannen oder eingeben.
notice-removed = Storniert: { $item }
notice-removed-hint = Ctrl+Z macht das rückgängig.
notice-voided = Bon abgebrochen: { $reason }
notice-discount-removed = Ein Rabatt wurde entfernt
notice-coupon-removed = Ein Coupon wurde entfernt
notice-recalled = Ein Verkauf wurde abgerufen
notice-held = Geparkt als { $slip }
notice-held-hint = „Abrufen“ (F7) holt ihn zurück, an jeder Kasse.
notice-refund = { $amount } zurückgeben
notice-too-young = Das Mindestalter ist nicht erreicht.
notice-coupon = Coupon: { $coupon }
notice-coupon-hint = Er wird nur eingelöst, wenn er Rabatt gibt.
notice-customer = Kunde: { $name }
notice-cash-moved = Gebucht: { $amount }
notice-safe-over = Erwartet: { $expected }. Im Tresor sind { $amount } zu viel.
notice-safe-short = Erwartet: { $expected }. Im Tresor fehlen { $amount }.
notice-safe-balanced = Der Tresor stimmt.
notice-safe-opened = Das ist sein Anfangsbestand.
notice-safe-counted = Im Tresor gezählt: { $amount }
notice-drawer-open = Die Lade ist offen.
notice-starting-cash = Anfangsbestand: { $amount }
notice-enter-again = Bitte neu erfassen: { $item }
notice-not-on-receipt = Dieser Artikel ist auf dem Bon nicht mehr offen. Zeile antippen oder zurück zum Verkauf.
notice-done = Erledigt.
notice-not-waiting = Die Filiale wartet auf keine Kasse.
notice-continued = Die Filiale arbeitet wieder.
notice-limit-lifted = Das Tageslimit ist aufgehoben.
notice-continued-hint = Eine fehlende Kasse verbindet sich beim Einschalten.
notice-printing = An den Drucker gesendet.
notice-printing-hint = Wird gedruckt, sobald der Drucker bereit ist.
notice-last-change = Letzter Verkauf: Rückgeld { $change }
notice-choose-return-reason = Erst einen Grund für die Retoure wählen.
notice-select-return-items = Erst die Artikel für die Retoure wählen.
not-recognized = Code oder Name nicht erkannt.
prompt-item-or-customer = Ist das der Artikel oder die Kundenkarte?
choice-item = Artikel
notice-no-license = Ein Ausweis gilt hier nicht. Scannen Sie ihn während des Verkaufs.
notice-license = Der Ausweis wurde gescannt. Nur das Alter wird gespeichert.
notice-gift-card-balance = Geschenkkarte { $card } hat ein Guthaben von { $amount }.
notice-no-badge = Dieser Schritt braucht keinen Ausweis.
notice-no-receipt = Noch kein Bon.
notice-no-held-sales = Keine geparkten Bons.
notice-no-approvals = Keine offenen Freigaben.
notice-no-foreign-cash = Fremdwährung wird hier nicht angenommen.
notice-nothing-to-undo = Nichts zu stornieren.
notice-not-done-hint = Nicht ausgeführt. Gleich erneut versuchen.
notice-partly-paid = Es gibt bereits eine Zahlung.
notice-partly-paid-hint = × storniert eine Zahlung.
not-signed-in = Erst anmelden.
not-locked = Erst mit PIN entsperren.
not-answered = Erst antworten oder Esc.
not-an-answer = Ungültige Eingabe.
hint-units = Noch { $count }: { $offer }
hint-different = Noch { $count } andere: { $offer }
hint-amount = Für { $count } mehr: { $offer }
not-sold-title = Nicht erfasst: { $code }
not-found-title = Artikel unbekannt: { $code }
put-away = Schließen
confirm-quantity = Menge { $count }?
confirm-cash = { $given } für { $due }?

## Screens

starting = Startet …
sign-in = Anmelden
demo-pin = PIN
demo-preparing = Die Demo wird vorbereitet
demo-preparing-hint = Danach können Sie sich anmelden.
demo-importing = Artikel und Mitarbeiter werden geladen …
demo-adding-history = Beispielverkäufe werden hinzugefügt …
demo-connecting = Kassen werden verbunden …
no-customer = Kunde: Name, Telefon oder Karte
points = { $count ->
    [one] { $count } Punkt
   *[other] { $count } Punkte
}
tier-silver = Silber
tier-gold = Gold
owes = schuldet { $amount }
items = { $count ->
    [one] { $count } Artikel
   *[other] { $count } Artikel
}
lines = { $count ->
    [one] { $count } Zeile
   *[other] { $count } Zeilen
}
other-parts = Weitere Zahlungen
would-save = spart { $amount }
saved = gespart { $amount }
tax = Steuer { $amount }
deposit = Pfand { $amount }
each = je { $price }
at-price = { $quantity } zu { $price }
comes-back = Rückgabe
coupon = Coupon { $coupon }
discount = { $off } manueller Rabatt
discount-not-given = { $off } Rabatt gilt nicht: zu hoch für diesen Verkauf
discount-outgrown = { $off } Rabatt wurden nur für { $amount } genehmigt
discount-outgrown-hint = Für später erfasste Artikel den Rabatt entfernen und neu geben.
take-back = Stornieren: { $what }
to-pay = Zu zahlen
still-to-pay = noch zu zahlen
to-give-back = Zu erstatten
exact = Passend
keypad = 1 2 3
keypad-hint = Artikelnummer oder Preis eingeben.
shift = Umschalt
space = Leertaste
looking = Suche …
nothing-found = Keine Treffer.
in-stock = Bestand (letzter Stand)
from-age = Ab { $years } Jahren
age-question = Ist der Kunde { $years } oder älter?
age-born = Geboren am { $day } oder früher
age-yes = Ausweis geprüft
age-no = Verkauf ablehnen
kit-left = Noch { $count } von: { $of }
receipt-of = { $receipt } vom { $day }
all-came-back = vollständig retourniert
returned-of = { $count } von { $left } zurück
money-goes = Erstattung: { $ways }
approved-offline = offline genehmigt
left-on-card = noch { $amount }
card-waiting = Karte einstecken oder auflegen
card-busy = Kartenzahlung läuft; Scans warten
card-cancelling = Zahlung wird abgebrochen …
card-doubt = { $amount } nicht erneut buchen. Terminal und Kabel prüfen: Die Kasse fragt das Ergebnis weiter ab. Kann der Kunde nicht warten, „Später klären“ wählen.
card-refund-doubt = { $amount } nicht auf anderem Weg erstatten. Die Kasse fragt weiter nach dem Ergebnis. Kann der Kunde nicht warten, „Später klären“ wählen: Die Kasse erstattet, sobald das Terminal wieder da ist.
card-declined = Abgelehnt
card-declined-hint = { $amount } wurden nicht abgebucht. Eine andere Karte oder Zahlungsart versuchen.
card-not-completed = Nicht abgeschlossen
card-not-completed-hint = { $amount } wurde nicht abgebucht, die Karte aber nicht abgelehnt. Prüfen Sie das Terminal und versuchen Sie es erneut.
card-over-limit = Karten sind offline
card-over-limit-hint = { $amount } wurde nicht abgebucht. Keine Karte kann jetzt mehr als { $left } zahlen. Nehmen Sie eine andere Zahlungsart oder lassen Sie das Limit erhöhen.
state-cards-offline = Karten offline, noch { $left }
offline-cards-risk = Die Bank ist nicht erreichbar. Lehnt sie eine Offline-Zahlung später ab, verliert das Geschäft dieses Geld. Das höhere Limit gilt, bis Sie es im Backoffice senken.
offline-cards-more = Limit erhöhen um
offline-cards-raised = Das Limit wurde erhöht. Versuchen Sie die Karte erneut.
give-back = Rückgeld
give-cash-back = Auszahlung
next-customer = Ersten Artikel des nächsten Kunden scannen
lane-confirming = Warten auf Bestätigung …
lane-confirming-hint = Das kann einige Sekunden dauern.
lane-slow = Kasse ist beschäftigt …
waiting = { $count ->
    [0] Sie können weiter scannen.
    [one] { $count } Scan wartet.
   *[other] { $count } Scans warten.
}
scans-wait = Wartende Scans: { $count }

## Status

state-together = Verbunden
state-catching-up = Synchronisiert …
state-partial = { $reachable } von { $lanes } Kassen verbunden
state-waiting = { $names } einschalten
state-not-responding = { $names } prüfen
state-waiting-many = { $count } Kassen einschalten
state-check-network = Netzwerk prüfen
state-waiting-detail = Verkauf möglich. Für Details tippen.
state-alone = Offline seit { $since }. Verkauf ist möglich.
state-alone-detail = { $count ->
    [one] { $count } Bon zu übertragen. Geschenkkarten, Punkte und Retouren nur mit Filialleitung.
   *[other] { $count } Bons zu übertragen. Geschenkkarten, Punkte und Retouren nur mit Filialleitung.
}
state-alone-limits = Gutscheinkarten, Punkte und Erstattungen brauchen eine Freigabe.
state-stop = Außer Betrieb
stop-hint = Hier nicht kassieren. Kunden an eine andere Kasse schicken, Filialleitung rufen.
in-training = Schulung: kein echter Umsatz
print-jobs-waiting = { $count ->
    [one] { $count } Druckauftrag wartet.
   *[other] { $count } Druckaufträge warten.
}
no-printer = Diese Kasse hat keinen Drucker.
lane-this = Diese Kasse
lane-reached = Verbunden
lane-away = Ausgefallen oder getrennt
lane-switched-off = Ausgeschaltet
lane-awaited = Wird benötigt: einschalten oder Kabel prüfen
head-office = Zentrale
hq-up-to-date = aktuell
hq-behind = { $count ->
    [one] { $count } Eintrag zu übertragen
   *[other] { $count } Einträge zu übertragen
}
hq-sales = { $count ->
    [one] { $count } Verkauf zu übertragen
   *[other] { $count } Verkäufe zu übertragen
}
hq-since = seit { $time }
hq-syncing = { $lane } überträgt
hq-forked = ein zweites Gerät lief als { $lane }; seine Verkäufe werden getrennt aufbewahrt

## Customer display

welcome = Willkommen
thank-you = Vielen Dank
scan-receipt = Scannen für den Beleg
your-change = Ihr Rückgeld
card-or-cash = Karte oder bar?

## First-run setup

action-import = Artikel importieren
action-take-over = Verkauf übernehmen
notice-no-open-sales = Keine andere Kasse hat einen offenen Verkauf.

sale-at-work = Läuft
sale-stranded = Kasse nicht erreichbar
sale-paid = { $amount } bezahlt

# Menus
menu-sale = Bonfunktionen
menu-manager = Filialleitung
menu-display = Anzeige

## Devices, registers and takeover

devices-example = Zum Beispiel { $value }
bar-manager = Mit { $name }
action-devices = Geräte
registers-down = { $count ->
    [one] { $count } Kasse ist ausgefallen.
   *[other] { $count } Kassen sind ausgefallen.
}
customer-display-failed = Die Kundenanzeige ließ sich nicht öffnen. Den Bildschirm prüfen und die Kasse neu starten.
takeover-register-down = { $register } ist ausgefallen.
takeover-question-unpriced = Verkauf übernehmen?
takeover-already-paid = { $amount } bereits bezahlt.
takeover-accept = Übernehmen
takeover-dismiss = Nicht jetzt
receipt-code-summary = NUR ÜBERSICHT. Den ganzen Bon erhalten Sie auf Wunsch.
devices-done = Fertig
devices-printer = Bondrucker
devices-terminal = Kartenterminal
devices-scale = Waage
devices-mail = Bons per E-Mail
devices-set-up-printer = Drucker einrichten
devices-set-up-terminal = Terminal einrichten
devices-set-up-scale = Waage einrichten
devices-set-up-mail = E-Mail einrichten
devices-test-printer = Testseite drucken
devices-test-terminal = Terminal prüfen
devices-test-scale = Gewicht lesen
devices-test-mail = Test-E-Mail senden
devices-test-drawer = Kassenlade öffnen
devices-drawer-help = Die Kassenlade wird an den Drucker angeschlossen. Das Öffnen hier zählt als Nullbon.
devices-no-printer = Keiner. Kunden scannen ihren Bon als QR-Code.
devices-no-terminal = Keines. Diese Kasse nimmt keine Karten an.
devices-no-scale = Keine. Gewichte werden eingetippt.
devices-no-mail = Nicht eingerichtet.
devices-untested = Eingerichtet. Ein Test gibt Gewissheit.
devices-testing = Test läuft …
devices-overridden = Vom Installateur festgelegt
devices-password-missing = Das Passwort an dieser Kasse eingeben.
devices-standalone-state = Eigenständig. Der Betrag wird am Terminal eingetippt.
devices-search = Erneut suchen
devices-searching = Suche läuft …
devices-none-found = Nichts gefunden. Das Gerät anschließen, einschalten und erneut suchen, oder seine Adresse eingeben.
devices-address = Adresse
devices-printer-address-help = Die meisten Drucker drucken ihre Adresse, wenn Sie beim Einschalten die Vorschubtaste halten.
devices-printer-kind = Druckertyp
devices-printer-escpos = Standard
devices-printer-image = Als Bild
devices-printer-star = Star TSP100
devices-printer-kind-help = Wählen Sie „Als Bild“, wenn Umlaute falsch gedruckt werden.
devices-paper = Papierbreite
devices-scale-help = Die Waage muss auf das Protokoll Toledo 8217 eingestellt sein.
devices-scale-unit = Die Waage wiegt in
devices-save = Speichern und testen
devices-remove = Entfernen
devices-standalone = Eigenständiges Terminal
devices-standalone-help = Jede Marke. Sie tippen den Betrag ein.
devices-integrated-help = Die Kasse sendet den Betrag.
devices-fallback = Eigenständiges Terminal nutzen, wenn dieses nicht erreichbar ist
devices-fallback-help = Das gilt auch für alle Kassen ohne angebundenes Terminal.
devices-terminal-none = Kein Terminal
devices-terminal-none-help = Keine Kartenzahlung.
devices-terminal-kinds-help = Im Zweifel „Eigenständiges Terminal“ wählen. Diese Wahl und „Kein Terminal“ gelten für alle Kassen ohne angebundenes Terminal.
devices-unchanged = Unverändert
devices-mail-from = Absenderadresse
devices-mail-server = Postausgangsserver
devices-mail-user = Benutzername
devices-mail-password = Passwort
devices-mail-encryption = Verschlüsselung
devices-unencrypted = Keine
devices-mail-port = Port
devices-port-standard = Standard
devices-port-invalid = Einen Port bis 65535 eingeben oder das Feld leer lassen.
devices-mail-help = Ihr E-Mail-Anbieter nennt diese Angaben SMTP-Einstellungen. Sie gelten für alle Kassen, nur das Passwort bleibt auf dieser.
takeover-question = { $count ->
    [one] { $count } Artikel für { $total } übernehmen?
   *[other] { $count } Artikel für { $total } übernehmen?
}
registers-open-sale = { $count ->
    [one] Offener Verkauf, { $count } Artikel
   *[other] Offener Verkauf, { $count } Artikel
}
receipt-code-shortened = { $count ->
    [one] GEKÜRZT: { $count } Position fehlt. Die Summe ist vollständig.
   *[other] GEKÜRZT: { $count } Positionen fehlen. Die Summe ist vollständig.
}

## Price details

explain-saves = Spart { $amount }.
explain-saves-on = Spart { $amount } bei { $items }.
explain-earns = Bringt { $points }.
explain-applied = Gilt für diesen Verkauf.
explain-capped = Ein Limit kürzt den Rabatt um { $amount }.
explain-starts = Gilt erst ab { $time }.
explain-ended = Diese Aktion ist beendet.
explain-other-customer = Gilt nicht für diesen Kunden.
explain-other-location = Gilt nicht an dieser Kasse.
explain-needs-coupon = Nur mit dem Coupon { $coupon }.
explain-needs-tender = Nur mit dieser Zahlart: { $tender }.
explain-limit-reached = Das Limit ist erreicht.
explain-add = Dafür noch { $quantity } hinzufügen.
explain-add-different = Noch nötige verschiedene Artikel: { $count }.
explain-spend = Dafür fehlen noch { $amount }.
explain-blocked = Nicht kombinierbar mit { $other }.
explain-beaten = Mit { $other } spart der Kunde { $amount } mehr.
explain-no-discount = Ergäbe keinen Rabatt.
explain-not-chosen = Stattdessen gelten andere Aktionen.

## Sheets

sheet-value-required = Füllen Sie dieses Feld aus.
sheet-choice-required = Wählen Sie eine Option.
sheet-toggle-required = Bestätigen Sie dies, um fortzufahren.
sheet-number-invalid = Geben Sie eine Zahl ein.
sheet-count-invalid = Geben Sie eine ganze Zahl ein.
sheet-discard-question = Eingaben verwerfen?
sheet-discard = Verwerfen
sheet-keep-editing = Weiter bearbeiten
sheet-search = Suchen
sheet-no-matches = Keine Treffer.
sheet-working = Einen Moment …
sheet-hide-keyboard = Tastatur ausblenden
sheet-close-first = Schließen Sie zuerst diese Ansicht.
sheet-scan-ignored = Der Code wurde nicht verwendet. Verlassen Sie diese Ansicht, um zu verkaufen.
action-next-control = Nächstes Feld
action-previous-control = Vorheriges Feld
action-left = Links
action-right = Rechts

## Sign-in, approvals and employees

staff-role-cashier = Kassenkraft
staff-role-supervisor = Aufsicht
staff-role-manager = Filialleitung
staff-sign-in-hint = Namen antippen oder Ausweis scannen.
staff-locked = Kasse gesperrt
staff-locked-hint = Wer sie entsperrt, wird angemeldet.
staff-locked-sale-hint = Der offene Verkauf bleibt. Wer entsperrt, führt ihn fort.
staff-manager-needed = PIN der Filialleitung nötig. Die Kassenkraft bleibt angemeldet.
staff-supervisor-needed = PIN der Aufsicht nötig. Die Kassenkraft bleibt angemeldet.
staff-choose = Wer sind Sie?
staff-choose-hint = Namen antippen oder Personalnummer eingeben.
staff-pin-hint = PIN eingeben oder Ausweis scannen.
staff-more = Weitere ({ $page } von { $pages })
staff-forgot-pin = PIN vergessen?
approval-review = Freigabe angefragt
approval-by-supervisor = Freigabe durch die Aufsicht, hier oder an jeder Kasse
approval-by-manager = Freigabe durch die Filialleitung, hier oder an jeder Kasse
approval-declining = Sie lehnen diese Anfrage ab
approval-gone = Diese Anfrage wurde zurückgezogen oder schon beantwortet
approval-requested-by = Angefragt von { $name } an { $register }
approval-reason = Grund: { $reason }
approval-items = { $count ->
    [one] { $count } Artikel
   *[other] { $count } Artikel
    }
approval-more-items = { $count ->
    [one] + { $count } Artikel
   *[other] + { $count } Artikel
    }
approval-pin-to-approve = Zum Freigeben PIN eingeben.
approval-pin-to-decline = Zum Ablehnen PIN eingeben.
approval-approve = Freigeben
approval-decline = Ablehnen
approval-withdraw = Zurückziehen
approval-keep-selling = Weiter kassieren
approval-next = Nächste
approval-approved = { $name } hat freigegeben.
approval-declined = { $name } hat abgelehnt.
approval-withdrawn = Anfrage zurückgezogen.
approval-you-approved = Für { $name } freigegeben.
approval-you-declined = Für { $name } abgelehnt.
action-employees = Mitarbeiter
employee-list-hint = Mitarbeiter antippen, um PIN oder Rolle zu ändern.
employee-add = Mitarbeiter anlegen
employee-name = Name
employee-role = Rolle
employee-status = Status
employee-active = Aktiv
employee-inactive = Deaktiviert
employee-active-hint = Deaktivierte Mitarbeiter können sich nicht anmelden. Ihre Verkäufe bleiben erhalten.
employee-cashier-hint = Kassiert und braucht für Rückgaben und Preisänderungen eine Freigabe.
employee-supervisor-hint = Gibt außerdem Rückgaben, Rabatte und Preisänderungen frei.
employee-manager-hint = Darf alles, auch Mitarbeiter und Einstellungen verwalten.
employee-new-pin = Neue PIN
employee-pin-again = PIN wiederholen
employee-pin-hint = 4 bis 8 Ziffern
employee-pin-keep-hint = Leer lassen, um die PIN zu behalten.
employee-pins-differ = Die beiden PINs stimmen nicht überein. Bitte beide neu eingeben.
employee-save = Speichern
employee-saved = Änderungen an { $name } gespeichert.
employee-added = { $name } kann sich jetzt an jeder Kasse anmelden, mit der Personalnummer { $id }.
recovery-intro = Die Filialleitung kann Ihre PIN unter „Mitarbeiter“ zurücksetzen. Kann sie sich nicht anmelden, verwenden Sie den Wiederherstellungsschlüssel der Filiale.
recovery-set-pin = Neue PIN festlegen

# Drawer count, end of day and reports
action-report-x = X-Bericht drucken
drawer-count-step = Zählung
drawer-count-review = Prüfen
drawer-count-result = Ergebnis
drawer-count-instructions = Anzahl der Scheine und Münzen eingeben.
drawer-count-earlier = Die letzte Zählung hat { $amount } für den Tresor entnommen. Dieses Geld nicht erneut zählen.
drawer-count-other-cash = Sonstiges Bargeld
drawer-count-checks = Schecks
drawer-count-vouchers = Gutscheine
drawer-count-foreign = Bargeld in { $currency }
drawer-count-total = Bargeld gezählt: { $amount }
drawer-count-open = Lade öffnen
drawer-count-invalid = Zahl prüfen.
drawer-count-final = Nur die Filialleitung kann eine bestätigte Zählung ändern.
drawer-count-float-hint = Das Wechselgeld, das vor dem ersten Verkauf in der Lade lag. Leer lassen, wenn es keines gab.
drawer-count-empty = Es wurde nichts gezählt. Die Lade wird als leer gebucht.
drawer-count-edit = Korrigieren
drawer-count-confirm = Zählung bestätigen
drawer-count-closed = Der Kassensturz ist gebucht.
drawer-count-expected = Soll
drawer-count-counted = Gezählt
drawer-count-over-short = Differenz
drawer-count-balanced = Die Kasse stimmt.
drawer-count-others-differ = Das Bargeld stimmt, aber eine andere Zahlart weicht ab.
drawer-count-short = Es fehlen { $amount } Bargeld.
drawer-count-over = Es sind { $amount } zu viel Bargeld in der Lade.
drawer-count-stays = Bleibt in der Lade
drawer-count-stays-hint = Leer lassen, um den Anfangsbestand zu behalten. Der Rest kommt in den Tresor.
drawer-count-stays-too-much = Das ist mehr, als Sie gezählt haben.
drawer-count-recount = Nachzählen
start-of-day-title = Anfangsbestand
start-of-day-first = Wie viel Bargeld ist in der Lade?
start-of-day-stayed = { $amount } blieben in der Lade.
start-of-day-enter = Betrag eingeben
start-of-day-confirm = Betrag stimmt
start-of-day-other = Anderer Betrag
end-of-day-open-sales = Offene Bons
end-of-day-z-report = Z-Bericht
end-of-day-store = Filiale
end-of-day-continue = Weiter
end-of-day-done = Fertig
end-of-day-later = Noch nicht
end-of-day-sale-open = An dieser Kasse ist ein Bon offen
end-of-day-sale-open-advice = Kassieren, stornieren oder parken Sie ihn. Starten Sie dann den Tagesabschluss erneut.
end-of-day-back-to-sale = Zurück zum Bon
end-of-day-no-open-sales = Keine offenen Bons
end-of-day-count-next = Zählen Sie als Nächstes die Kassenlade.
end-of-day-unfinished = Diese Bons sind nicht abgeschlossen. Sie bleiben erhalten und zählen an dem Tag, an dem sie bezahlt werden.
end-of-day-open-at = Offen an { $name }
end-of-day-on-hold = Geparkt
end-of-day-sale = Kunde oder erster Artikel
end-of-day-paid = Angezahlt
end-of-day-synced = Alle Verkäufe dieser Kasse sind synchronisiert.
end-of-day-offline-cards = { $amount } aus Offline-Kartenzahlungen sind noch nicht bei der Bank. Lassen Sie die Terminals eingeschaltet.
end-of-day-unsynced = { $count ->
    [one] { $count } Verkauf ist noch nicht mit den anderen Kassen synchronisiert. Er ist hier gespeichert, und Sie können den Tag abschließen. Lassen Sie die Kasse an, bis sie wieder verbunden ist.
   *[other] { $count } Verkäufe sind noch nicht mit den anderen Kassen synchronisiert. Sie sind hier gespeichert, und Sie können den Tag abschließen. Lassen Sie die Kasse an, bis sie wieder verbunden ist.
}
end-of-day-close-register = Kasse mit Z-Bericht abschließen
end-of-day-z-printed = Diese Kasse ist abgeschlossen. Z-Bericht { $number } wurde an den Drucker gesendet.
end-of-day-z-saved = Diese Kasse ist abgeschlossen. Z-Bericht { $number } ist gespeichert, aber es gibt keinen Drucker.
end-of-day-last-register = Keine andere Kasse ist mehr offen. Schließen Sie jetzt den Tag der Filiale ab.
end-of-day-others-open = Diese Kasse ist fertig. Die Filiale wird an der letzten Kasse abgeschlossen. Wenn Sie sie jetzt abschließen, werden spätere Verkäufe als Nachtrag gebucht.
end-of-day-store-closed = Der Tag der Filiale ist abgeschlossen.
end-of-day-close-store = Filiale abschließen
end-of-day-close-store-anyway = Filiale trotzdem abschließen
closed = Geschlossen
closed-shut-down = Herunterfahren
closed-any-first = Morgen können Sie jede Kasse zuerst einschalten.
closed-this-first = Fahren Sie { $name } zuletzt herunter und schalten Sie sie morgen zuerst ein.
closed-last-first = Schalten Sie morgen zuerst die Kasse ein, die als letzte abschließt.
report-print = Drucken
report-printing = Der Bericht wurde an den Drucker gesendet.
report-registers-missing = { $count ->
    [one] { $names } meldet sich nicht. Ihre letzten Verkäufe können fehlen, bis sie wieder erreichbar ist.
   *[other] { $names } melden sich nicht. Ihre letzten Verkäufe können fehlen, bis sie wieder erreichbar sind.
}
report-register = Kasse
report-status = Status
report-register-open = Offen
report-register-closed = Abgeschlossen
report-register-missing = Nicht erreichbar
report-no-sales = Keine Verkäufe
report-collected = Einnahmen
report-tender = Zahlart
report-count = Anzahl
report-amount = Betrag
report-receipts = Bons

## Setup

setup-welcome = Willkommen bei Lanemesh
setup-language = Sprache
setup-language-name = Deutsch
setup-register = Diese Kasse einrichten
setup-register-text = Das dauert etwa zwei Minuten.
setup-new = Neue Filiale anlegen
setup-new-detail = Dies ist die erste Kasse
setup-step-start = Start
setup-step-store = Filiale
setup-step-owner = Inhaber
setup-step-items = Artikel
setup-step-devices = Geräte
setup-step-finish = Fertig
setup-next = Weiter
setup-optional = Optional
setup-country-title = Wo ist Ihre Filiale?
setup-country = Land
setup-country-hint = Das Land bestimmt Währung, Einheiten und die vorgeschlagenen Steuersätze.
setup-time-zone = Zeitzone
setup-currency = Währung
setup-weight = Gewichte
setup-pounds = Pfund (lb)
setup-kilograms = Kilogramm
setup-rate-standard = Regelsatz
setup-rate-reduced = Ermäßigter Satz
setup-rate-further = Weiterer Satz
setup-rates-known = Das sind die landesweiten Steuersätze von 2026. Prüfen Sie, ob sie für Sie gelten.
setup-rates-unknown = Geben Sie Ihren Steuersatz ein, oder 0, wenn Sie keine Steuer berechnen.
setup-tax-included = Preise enthalten die Steuer
setup-rounds-cash = Barzahlungen auf 5 Cent runden
setup-fiscal-required = { $country } schreibt eine zertifizierte Fiskallösung vor ({ $requirement }). Lanemesh unterstützt das noch nicht. Fragen Sie Ihre Steuerberatung, bevor Sie echte Verkäufe kassieren.
setup-fiscal-unknown = Lanemesh ist keine zertifizierte Fiskallösung. Fragen Sie Ihre Steuerberatung, welche Regeln für Ihre Kassen gelten.
setup-store-title = Angaben zur Filiale
setup-store-name = Name der Filiale
setup-street = Straße und Hausnummer
setup-city = PLZ und Ort
setup-tax-number = Steuernummer oder USt-IdNr.
setup-receipt-preview = Steht auf dem Bon
setup-owner-title = Ihre Anmeldung
setup-owner-name = Ihr Name
setup-owner-note = Sie erhalten die Rechte der Filialleitung. Mitarbeitende können Sie später anlegen.
setup-items-title = Wie möchten Sie Artikel anlegen?
setup-items-none = Leer beginnen
setup-items-none-detail = Artikel beim Scannen anlegen
setup-items-sample = Beispieldaten
setup-items-sample-detail = Später wieder entfernbar
setup-items-file = Datei importieren
setup-items-file-detail = CSV aus Tabelle oder anderer Kasse
setup-review = Zusammenfassung
setup-review-note = Land und Währung lassen sich hier später nicht mehr ändern.
setup-create = Filiale anlegen
setup-waiting = Filiale wird angelegt …
setup-devices-title = Geräte anschließen
setup-devices = Geräte einrichten
setup-devices-detail = Drucker, Kartenterminal und Waage
setup-devices-note = Ihre Filiale ist angelegt. Bar kassieren können Sie auch ohne Geräte und diese später einrichten.
setup-printer = Drucker
setup-card-terminal = Kartenterminal
setup-device-ready = Eingerichtet
setup-device-missing = Fehlt
setup-start-selling = Zur Kasse
setup-fault-text = Das ist zu lang oder sieht wie eine Kartennummer aus.
setup-fault-tax-rate = Geben Sie einen Satz von 0 bis 100 ein.
setup-fault-currency = Diese Filiale hat schon Preise in einer anderen Währung. Wählen Sie ein Land mit dieser Währung.
setup-fault-pin = Wählen Sie eine PIN mit 4 bis 8 Ziffern, die nicht leicht zu erraten ist.
setup-fault-already = Diese Filiale ist schon eingerichtet. Warten Sie, bis die Kasse ihre Daten hat, und melden Sie sich an.
setup-fault-not-saved = Das konnte nicht gespeichert werden. Ihre Eingaben bleiben erhalten. Prüfen Sie den freien Speicherplatz und versuchen Sie es erneut.

## Joining a store

restore-title = Filiale wiederherstellen
restore-detail = Mit einer Sicherung fortfahren
restore-source = Wo liegt die Sicherung?
restore-drive = USB-Laufwerk
restore-folder = Ordner
restore-path = Pfad des Ordners
restore-hq = Zentrale
restore-no-drive = Schließen Sie das Laufwerk mit den Sicherungen an. Es erscheint dann hier.
restore-key-hint = Sie haben ihn beim Einrichten notiert oder gedruckt.
restore-hq-code-hint = Bitten Sie die Zentrale um einen neuen Code für diese Filiale.
restore-without-hq = Ohne Zentrale fortfahren
restore-caution = Stellen Sie nur wieder her, wenn alle Kassen verloren sind. Läuft noch eine, gehen Sie zurück und treten Sie der Filiale bei.
restore-submit = Wiederherstellen
restore-progress = Wiederherstellung: { $percent } %
restore-progress-note = Das kann einige Minuten dauern. Beginnen Sie nach einer Unterbrechung von vorn.
restore-done = Die Filiale ist wiederhergestellt
restore-backup-from = Sicherung vom
restore-number = Neue Kassennummer
restore-from-hq = Neuere Bons von der Zentrale
restore-until = Verkäufe vorhanden bis
restore-until-note = Spätere Verkäufe fehlen. Taucht eine alte Kasse auf, bewahren Sie sie auf: Der Support kann ihre Verkäufe übernehmen.
restore-skipped = Eine beschädigte Sicherung wurde übersprungen.
restore-gaps = Einige alte Bons waren nicht lesbar. Guthaben sind nicht betroffen.
restore-enroll = Verbinden Sie die Zentrale mit einem neuen Code, um neuere Verkäufe zu erhalten.
restore-approvals = Ältere Guthaben und Rückgaben brauchen eine Freigabe, bis Sie die Wiederherstellung unter „Zu prüfen“ erledigen.
restore-fault-key = Der Schlüssel enthält einen Tippfehler. Prüfen Sie jedes Zeichen.
restore-fault-not-found = Keine Sicherung gefunden. Prüfen Sie Schlüssel und Ort.
restore-fault-hq-code = Der Code wurde abgelehnt. Bitten Sie um einen neuen für diese Filiale.
restore-fault-hq = Die Zentrale ist nicht erreichbar. Prüfen Sie das Netzwerk.
restore-fault-damaged = Alle Sicherungen hier sind beschädigt. Wählen Sie einen anderen Ort.
restore-fault-newer = Die Sicherung braucht eine neuere Version. Aktualisieren Sie diese Kasse.
join-title = Einer Filiale beitreten
join-detail = Eine andere Kasse läuft bereits
join-step = Beitreten
join-code = Beitrittscode
join-code-where = Den Code erhalten Sie an einer bereits eingerichteten Kasse unter { $more } › { $manager } › { $invite }.
join-register-name = Name der Kasse
join-submit = Jetzt beitreten
join-waiting = Filiale wird gesucht …
join-fault-code = Dieser Code ist falsch, abgelaufen oder schon benutzt. Prüfen Sie ihn oder holen Sie einen neuen.
join-fault-not-found = Keine Kasse hat diesen Code angenommen. Prüfen Sie, ob die andere Kasse ihn anzeigt und im selben Netzwerk ist.
enrollment-code = Anmeldecode
enrollment-intro = Bitten Sie die Zentrale um einen Anmeldecode, und fügen Sie ihn hier ein oder scannen Sie ihn. Er verbindet alle Kassen dieser Filiale.
enrollment-change = Wenn die Zentrale umgezogen ist oder Ihnen einen neuen Code geschickt hat, geben Sie die neue Adresse oder den Code ein.
enrollment-connect = Verbinden
enrollment-review = Das ändert sich mit dem Beitritt
enrollment-join = Der Kette beitreten
enrollment-done = Die Filiale ist verbunden
enrollment-done-text = Alle Kassen senden ihre Verkäufe jetzt an die Zentrale.
invite-requesting = Code wird erstellt …
invite-step-connect = Verbinden Sie die neue Kasse mit demselben Netzwerk und starten Sie dort Lanemesh.
invite-step-choose = Wählen Sie „{ $join }“.
invite-step-enter = Geben Sie diesen Code ein:
invite-validity = { $count ->
    [one] Der Code gilt für eine Kasse und läuft in { $count } Minute ab.
   *[other] Der Code gilt für eine Kasse und läuft in { $count } Minuten ab.
}
invite-waiting = Warten auf die neue Kasse …
invite-expired = Der Code ist abgelaufen
invite-expired-text = Keine Kasse ist damit beigetreten.
invite-failed = Es konnte kein Code erstellt werden
invite-failed-text = Prüfen Sie, ob die anderen Kassen eingeschaltet und verbunden sind, und versuchen Sie es erneut.
invite-new-code = Neuer Code
invite-joined = { $name } ist beigetreten
invite-joined-text = Artikel und Mitarbeitende werden automatisch übertragen. Melden Sie sich dort an, um die Geräte einzurichten.
invite-another = Weitere Kasse
invite-done = Fertig

## Payments

register-down = Diese Kasse ist ausgefallen
register-down-detail = Hier nicht kassieren.
register-down-queued = { $count ->
    [0] Scans warten, bis sie wieder läuft.
    [one] { $count } Scan wartet, bis sie wieder läuft.
   *[other] { $count } Scans warten, bis sie wieder läuft.
}
register-down-refused = Nicht angenommen: Diese Kasse ist ausgefallen.
register-down-sale = Hier nicht kassieren. Der Verkauf ist gespeichert. Läuft diese Kasse nicht gleich wieder, den Verkauf an einer anderen Kasse übernehmen.
register-down-scans = Hier nicht kassieren. Die letzten Scans fehlen im gespeicherten Verkauf. Nach der Übernahme an einer anderen Kasse erneut scannen: { $codes }
refused-scan-taken-over = Fehlt im Verkauf, den eine andere Kasse übernommen hat. Dort erneut scannen.
register-down-idle = Hier nicht kassieren. Läuft diese Kasse nicht gleich wieder, Kunden an eine andere Kasse bitten und diese neu starten.
register-down-payment = Die letzte Zahlung ist nicht bestätigt und wird nicht wiederholt. Kurz warten oder den Verkauf an einer anderen Kasse übernehmen: Dort steht, was bezahlt ist.
register-down-discard = Wartende Scans verwerfen
refused-scans-more = { $count } weitere zeigen
refused-scan-after-payment = Zahlungen stornieren oder in einem neuen Verkauf erfassen.
payment-cash-or-gift-card = Gegeben eingeben oder Geschenkkarte scannen
payment-amount-optional = Betrag, falls nicht alles
payment-amount-optional-refund = Erstattungsart wählen
payment-foreign-amount = Gegebener Betrag in dieser Währung
payment-gift-card-balance = Guthaben der Karte
payment-eligible = Zulässig
payment-choose-method = Zahlungsart wählen
payment-not-an-amount = Die Eingabe ist kein Betrag. Es wurde nichts kassiert.
payment-amount-typed = { $amount } ist eingegeben. Mit „Bar“ kassieren oder zuerst löschen.
payment-wait = Warten
payment-total-changed = Zu zahlen sind jetzt { $amount }
payment-refund-changed = Zu erstatten sind jetzt { $amount }
payment-total-changed-hint = Es wurde noch nichts kassiert. Den neuen Betrag nennen, dann fortfahren.
payment-approval-pending = Eine Freigabe steht noch aus
payment-approval-pending-hint = Die Änderung ist noch nicht in der Summe. Wer jetzt kassiert, zieht die Anfrage zurück.
payment-take-back = { $amount } zurücknehmen
commit-cash = { $amount } kassieren
commit-cash-change = { $amount } nehmen, { $change } zurück
commit-cash-part = { $amount } nehmen, { $rest } offen
commit-refund-cash = { $amount } bar erstatten
commit-tender = { $amount } kassieren: { $tender }
commit-tender-up-to = Bis zu { $amount } kassieren: { $tender }
commit-refund = { $amount } erstatten: { $tender }
commit-price = Für { $amount } verkaufen
commit-sell = { $what } verkaufen, { $amount }
commit-quantity = { $count } verkaufen
commit-load = { $amount } auf { $card } laden
commit-discount = { $off } Rabatt: { $after } statt { $before }
commit-new-price = Neuer Preis: { $after } statt { $before }
commit-new-price-less = Neuer Preis: { $after }, davon { $off } Rabatt
commit-refund-amount = { $amount } erstatten. Der Artikel bleibt beim Kunden.
commit-correct-tender = { $amount } als { $tender } buchen
commit-void-receipt = Bon stornieren, { $amount } erstatten
commit-allow-offline = Weitere { $amount } erlauben
bill-change = zurück { $change }
finish-sale = Abschließen
doubt-item-code = { $code } ist auch der Code von { $item }
doubt-add-item = { $item } erfassen
doubt-price = Stimmt { $price }?
doubt-card-number = Steht { $number } auf der Karte?
doubt-card-repeated = { $card } noch einmal aufladen?
doubt-typed-ahead = War das so gemeint?
doubt-hint = Es wurde noch nichts gebucht.
prompt-choose-answer = Unten eine Antwort wählen
prompt-returned-item = Zurückgegebene Artikel scannen oder antippen
notice-use-payment-key = Enter erfasst nur Artikel. Diesen Betrag kassieren Sie mit Bar (F12) oder Karte (F11).
notice-use-commit-key = Prüfen Sie die Taste mit dem Ergebnis. Tippen Sie darauf oder drücken Sie { $key }.
notice-not-applied = Nicht ausgeführt: { $what }
notice-not-a-quantity = Diese Zahl sieht wie ein Code aus. Erfassen Sie für eine solche Menge den Artikel und wählen Sie dann Menge.
notice-nothing-due = Es ist nichts zu zahlen. Drücken Sie Abschließen (Shift+F12).
notice-settle-scans = Erfassen oder verwerfen Sie zuerst jeden roten Scan. Ctrl+N verwirft einen.
notice-touch-again = Das war vielleicht ein Doppeltipp. Tippen Sie erneut, wenn es Absicht war.
notice-open-receipt = Scannen Sie zuerst den Bon oder suchen Sie ihn unter Retoure.
notice-nothing-to-refund = Alles auf diesem Bon wurde zurückgegeben.
notice-no-other-tender = Diese Zahlung lässt sich nicht ändern. Das geht nur zwischen Bargeld, einem separaten Terminal und eigenen Zahlungsarten.
notice-tender-corrected = Bon { $receipt } ist jetzt als { $tender } gebucht.
correct-tender-note = Es fließt kein Geld. Die Buchung von Bon { $receipt } wird korrigiert und im Protokoll vermerkt.
correct-tender-from = Gebucht als
correct-tender-payment = { $tender } { $amount }
correct-tender-same = Eine andere Zahlungsart wählen.
correct-tender-to = Tatsächlich bezahlt mit
return-price = Bezahlter Preis
return-price-today = Heutiger
receipts-open = Retoure, Korrektur
not-sold-variant = Nicht erfasst
refused-scan-no-variant = { $item }: Größe oder Farbe wurde nicht gewählt.
refused-scan-not-returned = Der Bon wurde geschlossen, bevor dieser Artikel zurückgenommen war.
refused-scan-other-screen = Eine andere Ansicht war geöffnet. Erneut scannen.
refused-scan-wrong-key = Der Code wurde vor einer anderen Taste eingegeben.
refund-key-cash = Bar erstatten
refund-key-card = Auf Karte
card-maybe-charged = Diese Karte wurde vielleicht belastet
card-maybe-refunded = Die Gutschrift ist vielleicht erfolgt
card-doubt-no-terminal = Diese Kasse hat kein Terminal zum Nachfragen. „Später klären“ wählen und { $amount } erneut kassieren. Eine frühere Belastung wird storniert, sobald die andere Kasse wieder läuft.
card-refund-declined-hint = { $amount } wurden nicht erstattet. Erneut versuchen oder von der Filialleitung anders erstatten lassen.
card-canceled = Die Kartenzahlung wurde abgebrochen.
card-not-reversed = Die Kartenzahlung wurde nicht storniert.
standalone-charge = { $amount } am Kartenterminal eingeben
standalone-refund = { $amount } am Kartenterminal gutschreiben
standalone-hint = Warten, bis das Terminal fertig ist, dann das Ergebnis wählen.
standalone-fallback = { $amount } am eigenständigen Terminal eingeben
standalone-fallback-hint = Das angebundene Terminal ist nicht erreichbar. Auf das eigenständige warten und dann wählen, was es anzeigt.
standalone-taken-over-hint = Das kann an der anderen Kasse schon geschehen sein. Zuerst den letzten Beleg des Terminals prüfen.
standalone-approved = Genehmigt
standalone-declined = Nicht genehmigt
outcome-no-change = { $amount }, kein Rückgeld
outcome-approved-offline = { $amount }, offline genehmigt
outcome-finished = Abgeschlossen
outcome-nothing-due = Nichts zu zahlen oder zu erstatten
outcome-paid = Bezahlt
outcome-no-cash = Kein Bargeld auszahlen
outcome-refunded = { $amount } erstattet
outcome-refund-open = Erstattung offen
outcome-voided = { $amount } storniert
outcome-refund-manually = Jetzt dort erstatten, wo bezahlt wurde: { $tenders }
outcome-collect-cash-back = Ausgezahltes Bargeld zurücknehmen: { $amount }.

## Receipts, exceptions, customers and short forms

action-receipts = Bons
receipts-search = Nummer, Betrag, Artikel, Name oder Datum
receipts-preview = Wählen Sie einen Bon, um ihn hier zu sehen.
receipts-older = Ältere Bons durchsuchen
receipts-none-recent = Kein Treffer in den letzten Bons. Ergänzen Sie ein Datum oder durchsuchen Sie ältere Bons.
receipts-none-here = Kein Bon gefunden. Dieser Kasse können aber die neuesten Bons anderer Kassen fehlen.
receipts-voided = Storniert
receipts-print = Nachdruck
receipts-send = Senden
receipts-invoice = Rechnung
invoice-issue = Rechnung ausstellen
invoice-issue-credit-note = Rechnungskorrektur ausstellen
invoice-address-hint = Die Zeilen mit Kommas trennen. Leer lassen, wenn sie beim Kunden gespeichert ist.
invoice-valid = Gültig
invoice-canceled = Storniert
invoice-cancels = Storniert { $number }
invoice-cancel = Dokument stornieren
invoice-print = Drucken
invoice-cancel-warning = Dadurch entsteht eine Stornierung, die der Kunde erhalten muss. Verkauf und Zahlung bleiben unverändert, und eine neue Rechnung ist möglich.
invoice-emailing = Das Dokument wird per E-Mail gesendet.
invoice-billing-address = Rechnungsadresse
invoice-billing-country = Land
invoice-tax-number = Steuernummer oder USt-IdNr.
receipts-emailing = Der Bon wird per E-Mail gesendet.
receipts-void-warning = Das Storno von Bon { $receipt } macht den gesamten Verkauf über { $amount } rückgängig. Es ist endgültig.
exceptions-none = Nichts zu prüfen
exceptions-open = Offene Probleme: { $count }. Prüfen Sie sie im Backoffice.
access-changes-reviewed = Als gelesen markieren
access-changes-advice = Wenn Sie eine Änderung nicht kennen, machen Sie sie rückgängig und entfernen Sie die Kasse, an der sie vorgenommen wurde.
access-changes = Änderungen am Zugang zur Filiale
exceptions-note = Notiz (optional)
customers-save = Kunde speichern
customers-saved = Der Kunde wurde gespeichert.
date-help = Sehen Sie auf ein Handy oder eine Uhr und geben Sie Datum und Uhrzeit ein.
date-today = Heutiges Datum
date-time = Uhrzeit
date-confirm = Bestätigen
date-invalid = Geben Sie Tag, Monat und das vierstellige Jahr ein.
date-time-invalid = Geben Sie Stunde und Minuten ein.
return-without-receipt = Rückgabe ohne Bon
help-close = Schließen
help-guide = Anleitung (Englisch)

## Items, custom amounts, tiles and stock

action-edit-item = Artikel bearbeiten
action-items = Artikel
action-custom-amount = Freier Betrag
scroll-indicator = Bildlaufposition
item-search-prompt = Artikel scannen oder Name oder Nummer eingeben
item-archived = Archiviert
item-archived-note = Dieser Artikel ist archiviert. Stellen Sie ihn wieder her, um ihn zu verkaufen.
item-archive = Archivieren
item-restore = Wiederherstellen
item-save = Speichern
item-price = Preis
item-price-invalid = Prüfen Sie den Preis. Er hat vielleicht zu viele Nachkommastellen.
item-price-next-sale = Die Zahlung hat begonnen. Für diesen Verkauf gilt der alte Preis.
item-department = Warengruppe
item-no-department = Keine Warengruppe
item-new-department = Neue Warengruppe
item-department-name = Name der neuen Warengruppe
item-untaxed = Steuerfrei
item-sold-by = Verkauf nach
item-unit-each = Stück
item-unit-kg = Gewicht (kg)
item-unit-lb = Gewicht (lb)
item-unit-m = Meter
item-unit-l = Liter
item-unit-h = Stunde
item-age = Mindestalter
item-no-age = Keines
item-age-invalid = Geben Sie das Alter in Jahren ein oder lassen Sie das Feld leer.
item-barcode = Barcode
item-barcodes = Barcodes
item-barcode-hint = Optional. Ein Artikel ohne Barcode erhält eine Kachel.
item-add-barcode = Barcode hinzufügen
item-remove = { $item } entfernen
item-was-saved = Gespeichert: { $item }, { $price }.
item-was-archived = { $item } ist archiviert und kann nicht verkauft werden.
review-title = Ist das richtig?
review-confirm = Ja, speichern
review-correct = Korrigieren
custom-amount-code = Der Barcode { $code } ist nicht im Artikelstamm. Die Filialleitung kann ihn später unter „Artikel“ anlegen.
custom-amount-age = Für diese Warengruppe gilt ein Mindestalter von { $years } Jahren.
custom-amount-quantity-invalid = Geben Sie eine Menge von 1 bis 99 ein.
items-help-title = Artikel scannen oder suchen, um ihn zu bearbeiten
items-help = Ein unbekannter Barcode legt einen neuen Artikel an. Änderungen gelten an allen Kassen.
items-unknown = Ohne Namen verkauft
items-unknown-help = Diese Barcodes wurden als freier Betrag verkauft. Wählen Sie einen, um den Artikel anzulegen.
items-last-sold = Zuletzt verkauft
items-times-sold = Verkäufe
tiles-favorites = Favoriten
tiles-all = Alle
tiles-page = Seite { $page } von { $pages }
tiles-previous-page = Vorherige Kacheln
tiles-next-page = Weitere Kacheln
variant-here = { $count } hier
variant-elsewhere = { $count } extern
stock-minimum = Mindestbestand
stock-cost = EK je Einheit
stock-cost-of = Einkaufspreis von { $item }
stock-scan-next = { $count } von { $total } Codes gescannt. Die übrigen scannen.
stock-transfer-recorded = Die Umlagerung ist gebucht.
stock-age-now = Gerade eben
stock-age-minutes = Vor { $count } Min.
stock-age-hours = Vor { $count } Std.
stock-packing-slip = Lieferscheinnummer (optional)
stock-item = Artikel
stock-on-hand = Bestand
stock-change = Änderung
stock-new-level = Neuer Bestand
stock-lot = Charge
stock-quantity-of = Menge von { $item }
stock-lot-of = Charge von { $item }
stock-quantity-invalid = Prüfen Sie diese Menge.
stock-empty = Scannen Sie jeden Artikel oder den Lieferschein einer anderen Filiale.
stock-full = Die Liste ist voll. Buchen Sie sie und beginnen Sie eine neue.
stock-review = Prüfen
stock-commit = Bestand buchen
stock-rows = { $count ->
    [one] { $count } Artikel
   *[other] { $count } Artikel
}
stock-recorded = { $count ->
    [one] Der Bestand von { $count } Artikel wurde gebucht.
   *[other] Der Bestand von { $count } Artikeln wurde gebucht.
}
stock-refused = { $count ->
    [one] { $count } Artikel wurde nicht gebucht. Korrigieren oder entfernen Sie ihn und versuchen Sie es erneut.
   *[other] { $count } Artikel wurden nicht gebucht. Korrigieren oder entfernen Sie sie und versuchen Sie es erneut.
}

action-back-office = Backoffice
office-subtitle = Berichte, Artikel und Bestand im Browser
office-import = Gerät mit der Datei verbinden, dann unter Artikel importieren.
import-where = Wo liegt Ihre Datei?
import-where-detail = Eine Tabelle oder ein Export aus Ihrem alten System genügt. Vor dem Speichern sehen Sie eine Vorschau.
import-elsewhere = Auf einem Handy oder Laptop
import-elsewhere-detail = Schaltet den Handyzugriff ein und zeigt einen Code zum Scannen im WLAN des Geschäfts.
import-here = Auf einem USB-Stick
import-here-detail = Öffnet das Backoffice auf diesem Bildschirm. Wählen Sie Artikel und dann Importieren.
import-later = Später
office-scan = 1. Mit dem Handy scannen
office-scan-hint = Nutzen Sie das WLAN der Filiale. Am Laptop öffnen Sie { $address }
office-enter = 2. Angezeigten Code eingeben
office-code = Sechsstelliger Code
office-code-hint = Meldet ein Gerät an oder genehmigt eine Änderung.
office-code-unknown = Dieser Code ist falsch oder abgelaufen.
office-continue = Weiter
office-off = Der Handyzugriff ist aus. Die Filialleitung kann ihn für die ganze Filiale einschalten.
office-starting = Der Handyzugriff startet. Erscheint kein QR-Code, prüfen Sie die Netzwerkverbindung dieser Kasse.
office-turn-on = Handyzugriff ein
office-turn-off = Handyzugriff aus
office-open-here = Hier öffnen
office-no-browser = Diese Kasse hat keinen Browser.
office-no-browser-hint = Installieren Sie Chromium oder nutzen Sie ein Handy oder einen Laptop.
office-pair-title = Dieses Gerät anmelden?
office-pair-text = Es bleibt 30 Tage als { $name } angemeldet. Fahren Sie nur fort, wenn es Ihr eigenes Gerät ist.
office-pair = Gerät anmelden
office-paired = Das Gerät ist angemeldet.
office-change-title = Diese Änderung genehmigen?
office-change-author = Angefordert von { $name }
office-approve = Genehmigen
office-approved = Genehmigt. Fahren Sie im Browser fort.
office-decline = Ablehnen
office-as-manager = Als Filialleitung

action-backup = Sicherung
backup-subtitle = Automatisch bei jedem Tagesabschluss
backup-running = Sicherung läuft: { $value }. Sie können weiter kassieren.
backup-last = Letzte Sicherung: { $value }
backup-overdue = Die letzte Sicherung ist älter als drei Tage: { $value }
backup-none = Die Filiale hat noch keine Sicherung.
backup-destination = Ziel
backup-last-column = Letzte Sicherung
backup-remove = Entfernen
backup-add = Ziel hinzufügen
backup-drive = USB-Stick
backup-plug-in = Bitte einstecken
backup-folder = Ordner
backup-folder-hint = Der vollständige Pfad eines Ordners auf einem anderen Laufwerk oder im Netzwerk.
backup-start = Jetzt sichern
backup-key = Wiederherstellungsschlüssel
backup-new-key = Schlüssel ersetzen
backup-new-key-hint = Tun Sie das, wenn eine Kasse gestohlen wurde oder Dritte den Schlüssel kennen. Frühere Sicherungen brauchen weiterhin den alten Schlüssel.

## Startup faults and Wi-Fi

start-failed = Diese Kasse kann nicht starten
start-retrying = Sie versucht es automatisch weiter.
start-outdated = Sie braucht ein Update
start-update = Verbinden Sie sie mit dem Internet oder stecken Sie einen USB-Stick mit dem Update ein. Die Verkäufe bleiben erhalten.
start-disk-full = Die Festplatte ist voll
start-free-space = Schalten Sie sie aus und wieder ein. Bleibt die Festplatte voll, lassen Sie den Support Platz schaffen.
start-disk-unusable = Sie kann ihre Daten nicht lesen oder schreiben
start-damaged = Die Daten sind beschädigt
start-recover = Gibt es eine weitere Kasse, treten Sie der Filiale erneut bei. Sonst beginnen Sie neu und stellen eine Sicherung wieder her.
start-in-use = Ein anderes Programm nutzt die Daten
start-network = Netzwerkadresse oder Port nicht verfügbar
start-options = Die Startoptionen sind falsch
start-correct-options = Lassen Sie sie von der Person korrigieren, die die Kasse installiert hat.
start-not-responding = Sie antwortet nicht
start-restart = Warten Sie einige Minuten und schalten Sie sie dann aus und wieder ein. Hilft das nicht, rufen Sie den Support an.
start-over = Neu beginnen
start-over-title = Daten dieser Kasse beiseitelegen?
start-over-text = Die Einrichtung beginnt neu. Die alten Daten bleiben für den Support erhalten, aber Verkäufe, die nur diese Kasse kennt, fehlen in den Berichten.
start-over-confirm = Ich habe eine Sicherung oder weitere Kasse, oder will leer beginnen
start-over-unconfirmed = Bitte zuerst bestätigen.
action-wifi = WLAN
wifi-search = Erneut suchen
wifi-none = Kein Netzwerk in Reichweite.
wifi-symbols = Für weitere Zeichen zweimal auf Umschalt tippen.
wifi-unmanaged = WLAN lässt sich hier nicht einrichten. Nutzen Sie ein Netzwerkkabel oder die Einstellungen des Computers.
wifi-no-adapter = Diese Kasse hat keinen WLAN-Adapter. Nutzen Sie ein Netzwerkkabel.
wifi-wrong-password = Das Netzwerk hat dieses Passwort abgelehnt.
wifi-not-connected = Keine Verbindung. Prüfen Sie Passwort und Router und versuchen Sie es erneut.
